// One process of a Dragonboat or hashicorp/raft cluster, which generates its own load. It reads one
// request per line of stdin, writes one JSON response per line of stdout, and exits when stdin ends.
package main

import (
	"encoding/json"
	"log"
	"os"
	"runtime"
	"runtime/debug"
)

// The program's only argument, as JSON.
type arguments struct {
	Library string
	// The position of this process in Addresses.
	Index     int
	Addresses []string
	Directory string
	Groups    int
}

// Proposes a command to one group. The function that it returns waits until the command is applied.
type proposer func(command []byte) (wait func() error)

// Returns a proposer for each group that this process leads.
type ledGroups func() []proposer

// Asks for a load. Without callers, it asks for the number of groups that this process leads.
type request struct {
	CallersPerGroup int
	Seconds         float64
}

func main() {
	// Trades memory for speed.
	debug.SetGCPercent(800)
	var args arguments
	check(json.Unmarshal([]byte(os.Args[1]), &args))
	// The processes share a machine, and are slower if each tries to use all of its cores.
	runtime.GOMAXPROCS(max(1, runtime.NumCPU()/len(args.Addresses)))
	start := map[string]func(arguments) ledGroups{
		"Dragonboat":     startDragonboat,
		"hashicorp/raft": startHashicorp,
	}
	led := start[args.Library](args)
	requests, responses := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var next request
		if requests.Decode(&next) != nil {
			return
		}
		if next.CallersPerGroup == 0 {
			check(responses.Encode(len(led())))
		} else {
			check(responses.Encode(commitsPerSecond(next, led())))
		}
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
