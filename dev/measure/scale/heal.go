// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const (
	receipts = "/receipts"
	healRate = 300 // writes per second
)

// heal is the load of dev/test/heal. Until its standard input is closed, it overwrites the keys of the load fill, and compacts
// every ten seconds. Each write also creates a unique key. Then it checks the members.
func heal() figures {
	var done atomic.Bool
	var next, compactions atomic.Int64
	var clients sync.WaitGroup
	var acknowledged sync.Map
	writeTicks, compactionTicks := time.Tick(time.Second/healRate), time.Tick(10*time.Second)
	for range joinClients {
		clients.Go(func() {
			for <-writeTicks; !done.Load(); <-writeTicks {
				n := int(next.Add(1))
				receipt, txn := fmt.Sprintf("%s/%d", receipts, n), &pb.TxnRequest{}
				for _, put := range []*pb.PutRequest{{Key: []byte(receipt)}, blob(int(source(n).Uint64()%uint64(*keys)), *keys+n)} {
					txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
				}
				limited, cancel := context.WithTimeout(ctx, 10*time.Second)
				if written, err := kv.Txn(limited, txn); err == nil {
					acknowledged.Store(receipt, true)
					select {
					case <-compactionTicks:
						if _, err := kv.Compact(limited, &pb.CompactionRequest{Revision: written.Header.Revision}); err == nil {
							compactions.Add(1)
						}
					default:
					}
				}
				cancel()
			}
		})
	}
	must(io.Copy(io.Discard, os.Stdin))
	done.Store(true)
	clients.Wait()
	ready()
	result := figures{"sent": float64(next.Load()), "compactions": float64(compactions.Load())}
	for i, member := range members {
		all, held := below(receipts), map[any]bool{}
		for _, row := range must(pb.NewKVClient(member).Range(ctx, all)).Kvs {
			held[string(row.Key)] = true
		}
		result["acknowledged"] = 0
		for receipt := range acknowledged.Range {
			if result["acknowledged"]++; !held[receipt] {
				log.Fatalf("member %d has lost the acknowledged key %s", i, receipt)
			}
		}
	}
	if result["acknowledged"] == 0 || result["compactions"] == 0 {
		log.Fatalf("no write or no compaction has succeeded: %v", result)
	}
	expect(*keys, countBelow(blobs))
	result["hash_revision"] = float64(compareHashes())
	return result
}

// compareHashes returns a revision at which all members have the same hash.
func compareHashes() int64 {
	revision := must(kv.Range(ctx, &pb.RangeRequest{Key: probe})).Header.Revision
	ready()
	hashes := make([]uint32, len(members))
	parallel(len(members), len(members), func(i int) {
		hashes[i] = must(pb.NewMaintenanceClient(members[i]).HashKV(ctx, &pb.HashKVRequest{Revision: revision})).Hash
	})
	for _, hash := range hashes {
		if hash != hashes[0] {
			log.Fatalf("the hashes at revision %d differ: %v", revision, hashes)
		}
	}
	return revision
}
