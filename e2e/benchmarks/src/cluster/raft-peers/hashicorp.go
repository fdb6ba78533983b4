package main

import (
	"encoding/binary"
	"io"
	"os"
	"time"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
)

// raft-wal syncs once per batch. It is about twice as fast as BoltDB, which syncs twice.
func startHashicorp(args arguments) ledGroups {
	address := args.Addresses[args.Index]
	settings := raft.DefaultConfig()
	settings.LocalID = raft.ServerID(address)
	settings.LogLevel = "error"
	settings.BatchApplyCh = true
	settings.MaxAppendEntries = 1024 // The largest value allowed.
	settings.NoLegacyTelemetry = true
	check(os.MkdirAll(args.Directory, 0o700))
	store := must(wal.Open(args.Directory))
	cache := must(raft.NewLogCache(8192, store))
	snapshots := must(raft.NewFileSnapshotStore(args.Directory, 1, io.Discard))
	transport := must(raft.NewTCPTransport(address, nil, 3, 10*time.Second, os.Stderr))
	var members raft.Configuration
	for _, each := range args.Addresses {
		members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(each), Address: raft.ServerAddress(each)})
	}
	check(raft.BootstrapCluster(settings, cache, store, snapshots, transport, members))
	node := must(raft.NewRaft(settings, &hashicorpCounter{}, cache, store, snapshots, transport))
	return func() []proposer {
		if node.State() != raft.Leader {
			return nil
		}
		return []proposer{func(command []byte) func() error { return node.Apply(command, 0).Error }}
	}
}

// Implements raft.BatchingFSM. A copy serves as its snapshot.
type hashicorpCounter struct{ applied uint64 }

func (c *hashicorpCounter) Apply(*raft.Log) any {
	c.applied++
	return nil
}

func (c *hashicorpCounter) ApplyBatch(entries []*raft.Log) []any {
	c.applied += uint64(len(entries))
	return make([]any, len(entries))
}

func (c *hashicorpCounter) Snapshot() (raft.FSMSnapshot, error) {
	return &hashicorpCounter{c.applied}, nil
}

func (c *hashicorpCounter) Restore(from io.ReadCloser) error {
	return binary.Read(from, binary.BigEndian, &c.applied)
}

func (c *hashicorpCounter) Persist(to raft.SnapshotSink) error {
	if err := binary.Write(to, binary.BigEndian, c.applied); err != nil {
		return err
	}
	return to.Close()
}

func (c *hashicorpCounter) Release() {}
