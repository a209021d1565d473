package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
)

// A program returns nil if it has done its work.
type program func(ctx context.Context, a *application) error

// Calls that would change the shared cluster name a user or role that does not exist.
const missingName = "missing"

// A sound cluster gives these answers to such calls.
var refusals = []string{
	"user name not found", "role name not found", "future revision",
	"authentication is not enabled", "election: no leader",
}

// answered drops the response, and takes the refusal of a sound cluster for a success.
func answered[T any](_ T, err error) error {
	for _, text := range refusals {
		if err != nil && strings.Contains(err.Error(), text) {
			return nil
		}
	}
	return err
}

func (a *application) ownKey() string {
	return fmt.Sprintf("key%x", a.lease)
}

func getStream(options ...clientv3.OpOption) program {
	return func(ctx context.Context, a *application) error {
		stream, err := a.GetStream(ctx, a.ownKey(), options...)
		if err != nil {
			return err
		}
		return answered(clientv3.GetStreamToGetResponse(stream))
	}
}

func snapshot(ctx context.Context, a *application) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	return answered(a.SnapshotWithVersion(ctx))
}

// work tries until a put succeeds, so its end is the time at which work resumes.
func work(ctx context.Context, a *application) error {
	for ; ctx.Err() == nil; time.Sleep(200 * time.Millisecond) {
		try, cancel := context.WithTimeout(ctx, time.Second)
		_, err := a.Put(try, a.ownKey(), "")
		cancel()
		if err == nil {
			return nil
		}
	}
	return ctx.Err()
}

func lockMutex(ctx context.Context, a *application) error {
	session, err := concurrency.NewSession(a.Client, concurrency.WithLease(a.lease))
	if err != nil {
		return err
	}
	defer session.Orphan()
	return concurrency.NewMutex(session, a.ownKey()).Lock(ctx)
}

var calls = map[string]program{
	"GetStream":              getStream(),
	"serializable GetStream": getStream(clientv3.WithSerializable()),
	"Snapshot":               snapshot,
	"Mutex":                  lockMutex,
	"work":                   work,
	"Get": func(ctx context.Context, a *application) error {
		return answered(a.Get(ctx, a.ownKey()))
	},
	"serializable Get": func(ctx context.Context, a *application) error {
		return answered(a.Get(ctx, a.ownKey(), clientv3.WithSerializable()))
	},
	"Put": func(ctx context.Context, a *application) error {
		return answered(a.Put(ctx, a.ownKey(), ""))
	},
	"Delete": func(ctx context.Context, a *application) error {
		return answered(a.Delete(ctx, a.ownKey()))
	},
	"writing Txn": func(ctx context.Context, a *application) error {
		return answered(a.Txn(ctx).Then(clientv3.OpPut(a.ownKey(), "")).Commit())
	},
	"reading Txn": func(ctx context.Context, a *application) error {
		return answered(a.Txn(ctx).Then(clientv3.OpGet(a.ownKey())).Commit())
	},
	"Compact": func(ctx context.Context, a *application) error {
		return answered(a.Compact(ctx, 1<<60))
	},
	"Grant": func(ctx context.Context, a *application) error {
		return answered(a.Grant(ctx, 3600))
	},
	"Revoke": func(ctx context.Context, a *application) error {
		return answered(a.Revoke(ctx, a.lease))
	},
	"TimeToLive": func(ctx context.Context, a *application) error {
		return answered(a.TimeToLive(ctx, a.lease))
	},
	"Leases": func(ctx context.Context, a *application) error {
		return answered(a.Leases(ctx))
	},
	"KeepAliveOnce": func(ctx context.Context, a *application) error {
		return answered(a.KeepAliveOnce(ctx, a.lease))
	},
	"MemberList": func(ctx context.Context, a *application) error {
		return answered(a.MemberList(ctx))
	},
	"AlarmList": func(ctx context.Context, a *application) error {
		return answered(a.AlarmList(ctx))
	},
	"Status": func(ctx context.Context, a *application) error {
		return answered(a.Status(ctx, a.Endpoints()[0]))
	},
	"HashKV": func(ctx context.Context, a *application) error {
		return answered(a.HashKV(ctx, a.Endpoints()[0], 0))
	},
	"AuthStatus": func(ctx context.Context, a *application) error {
		return answered(a.AuthStatus(ctx))
	},
	"UserList": func(ctx context.Context, a *application) error {
		return answered(a.UserList(ctx))
	},
	"UserGet": func(ctx context.Context, a *application) error {
		return answered(a.UserGet(ctx, missingName))
	},
	"UserDelete": func(ctx context.Context, a *application) error {
		return answered(a.UserDelete(ctx, missingName))
	},
	"RoleList": func(ctx context.Context, a *application) error {
		return answered(a.RoleList(ctx))
	},
	"RoleGet": func(ctx context.Context, a *application) error {
		return answered(a.RoleGet(ctx, missingName))
	},
	"RoleDelete": func(ctx context.Context, a *application) error {
		return answered(a.RoleDelete(ctx, missingName))
	},
	"Authenticate": func(ctx context.Context, a *application) error {
		return answered(a.Authenticate(ctx, a.Username, a.Password))
	},
	"Lock": func(ctx context.Context, a *application) error {
		request := &v3lockpb.LockRequest{Name: []byte(a.ownKey()), Lease: int64(a.lease)}
		return answered(v3lockpb.NewLockClient(a.ActiveConnection()).Lock(ctx, request))
	},
	"Campaign": func(ctx context.Context, a *application) error {
		request := &v3electionpb.CampaignRequest{Name: []byte(a.ownKey()), Lease: int64(a.lease)}
		return answered(v3electionpb.NewElectionClient(a.ActiveConnection()).Campaign(ctx, request))
	},
	"Leader": func(ctx context.Context, a *application) error {
		request := &v3electionpb.LeaderRequest{Name: []byte(a.ownKey())}
		return answered(v3electionpb.NewElectionClient(a.ActiveConnection()).Leader(ctx, request))
	},
}
