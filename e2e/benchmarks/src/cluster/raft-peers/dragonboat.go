package main

import (
	"encoding/binary"
	"fmt"
	"io"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/logger"
	"github.com/lni/dragonboat/v4/plugin/tan"
	"github.com/lni/dragonboat/v4/statemachine"
)

// Both log stores sync before a commit is acknowledged. Snapshots are off.
func startDragonboat(args arguments) ledGroups {
	for _, name := range []string{"dragonboat", "raft", "rsm"} {
		logger.GetLogger(name).SetLevel(logger.ERROR)
	}
	expert := config.GetDefaultExpertConfig()
	// With one worker and one Pebble store, all groups share each sync.
	expert.LogDB.Shards = 1
	expert.Engine.ExecShards = 1
	expert.Engine.ApplyShards = 1
	// Tan is faster than Pebble for one group, but it has a log file per group.
	if args.Groups == 1 {
		expert.LogDBFactory = tan.Factory
	}
	host := must(dragonboat.NewNodeHost(config.NodeHostConfig{
		NodeHostDir: args.Directory,
		RaftAddress: args.Addresses[args.Index],
		// The length of a tick. Each group has its own heartbeats, so many groups get longer ticks.
		RTTMillisecond: uint64(max(100, args.Groups/2)),
		Expert:         expert,
	}))
	members := map[uint64]dragonboat.Target{}
	for index, address := range args.Addresses {
		members[uint64(index+1)] = address
	}
	replica := uint64(args.Index + 1)
	for group := range uint64(args.Groups) {
		settings := config.Config{ShardID: group + 1, ReplicaID: replica, HeartbeatRTT: 4, ElectionRTT: 10}
		check(host.StartReplica(members, false, newDragonboatCounter, settings))
	}
	return func() (led []proposer) {
		for group := range uint64(args.Groups) {
			leader, _, isKnown, err := host.GetLeaderID(group + 1)
			if err == nil && isKnown && leader == replica {
				led = append(led, dragonboatProposer(host, group+1))
			}
		}
		return led
	}
}

// Uses the fastest interface: no client session, no context and no lookup of the group per call.
func dragonboatProposer(host *dragonboat.NodeHost, group uint64) proposer {
	session := host.GetNoOPSession(group)
	user := must(host.GetNodeUser(group))
	return func(command []byte) func() error {
		pending := must(user.Propose(session, command, time.Minute))
		return func() error {
			defer pending.Release()
			if result := <-pending.ResultC(); !result.Completed() {
				return fmt.Errorf("a proposal to group %d failed: %+v", group, result)
			}
			return nil
		}
	}
}

type dragonboatCounter struct{ applied uint64 }

func newDragonboatCounter(_, _ uint64) statemachine.IStateMachine { return &dragonboatCounter{} }

func (c *dragonboatCounter) Update(statemachine.Entry) (statemachine.Result, error) {
	c.applied++
	return statemachine.Result{}, nil
}

func (c *dragonboatCounter) Lookup(any) (any, error) { return c.applied, nil }

func (c *dragonboatCounter) SaveSnapshot(to io.Writer, _ statemachine.ISnapshotFileCollection, _ <-chan struct{}) error {
	return binary.Write(to, binary.BigEndian, c.applied)
}

func (c *dragonboatCounter) RecoverFromSnapshot(from io.Reader, _ []statemachine.SnapshotFile, _ <-chan struct{}) error {
	return binary.Read(from, binary.BigEndian, &c.applied)
}

func (c *dragonboatCounter) Close() error { return nil }
