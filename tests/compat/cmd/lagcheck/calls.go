package main

import (
	"fmt"
	"strings"
)

const (
	key         = "key"
	keyRevision = 3
	lease       = 7
)

// A call has its requests as JSON, so that each route can send them.
type call struct {
	name      string // The service and the method, and after a space a word for the variant.
	url       string // The path below /v3/ in the JSON gateway, if it has the method.
	requests  string // One request on each line.
	responses int
}

func (c call) method() string { return strings.Fields(c.name)[0] }

func unary(name, url, request string, arguments ...any) call {
	return call{name, url, fmt.Sprintf(request, arguments...), 1}
}

const (
	kv          = "etcdserverpb.KV/"
	leases      = "etcdserverpb.Lease/"
	members     = "etcdserverpb.Cluster/"
	maintenance = "etcdserverpb.Maintenance/"
	auth        = "etcdserverpb.Auth/"
	election    = "v3electionpb.Election/"
	watch       = "etcdserverpb.Watch/Watch"

	// The keys are "key", "w" and "e", in base64.
	serializable = `{"key":"a2V5","serializable":true}`
	create       = `{"create_request":{"key":"a2V5"}}`
	put          = `{"key":"dw=="}`
)

// A member answers these calls from its own state.
var localCalls = []call{
	unary(maintenance+"Status", "maintenance/status", `{}`),
	unary(maintenance+"Hash", "maintenance/hash", `{}`),
	unary(maintenance+"HashKV", "maintenance/hashkv", `{}`),
	unary(maintenance+"Snapshot", "maintenance/snapshot", `{}`),
	unary(kv+"Range", "kv/range", serializable),
	unary(kv+"Range past", "kv/range", `{"key":"a2V5","serializable":true,"revision":2}`),
	unary(kv+"RangeStream", "", serializable),
	unary(kv+"Txn", "kv/txn", `{"success":[{"request_range":%s}]}`, serializable),
	unary(members+"MemberList", "cluster/member/list", `{}`),
	unary(leases+"LeaseLeases", "lease/leases", `{}`),
	{watch + " history", "watch", `{"create_request":{"key":"a2V5","start_revision":3}}`, 2},
	{watch + " compacted", "watch", `{"create_request":{"key":"a2V5","start_revision":1}}`, 2},
	{watch + " progress", "watch", create + "\n" + `{"progress_request":{}}`, 2},
	{watch + " cancel", "watch", create + "\n" + `{"cancel_request":{}}`, 2},
}

// A member forwards these calls to the leader, and adds its own header.
var forwardedCalls = []call{
	unary(leases+"LeaseKeepAlive", "lease/keepalive", `{"ID":%d}`, lease),
	unary(leases+"LeaseTimeToLive", "lease/timetolive", `{"ID":%d}`, lease),
}

// A member answers these calls only after it has caught up.
func (l *life) callsInStep() []call {
	return []call{
		unary(kv+"Range linearizable", "kv/range", `{"key":"dw=="}`),
		unary(kv+"Put", "kv/put", put),
		unary(kv+"Txn write", "kv/txn", `{"success":[{"request_put":%s}]}`, put),
		unary(kv+"DeleteRange", "kv/deleterange", put),
		unary(leases+"LeaseGrant", "lease/grant", `{"ID":8,"TTL":600}`),
		unary("v3lockpb.Lock/Lock", "lock/lock", `{"name":"ZQ==","lease":8}`),
		unary("v3lockpb.Lock/Unlock", "lock/unlock", `{"key":"ZS84"}`),
		unary(election+"Campaign", "election/campaign", `{"name":"ZQ==","lease":8}`),
		unary(election+"Leader", "election/leader", `{"name":"ZQ=="}`),
		unary(election+"Observe", "election/observe", `{"name":"ZQ=="}`),
		unary(election+"Resign", "election/resign", `{"leader":{"name":"ZQ==","key":"ZS84"}}`),
		unary(leases+"LeaseRevoke", "lease/revoke", `{"ID":8}`),
		unary(members+"MemberList linearizable", "cluster/member/list", `{"linearizable":true}`),
		unary(members+"MemberUpdate", "cluster/member/update", `{"ID":"%d","peerURLs":[%q]}`,
			l.ids[lagging], l.Members[lagging].PeerURL),
		unary(maintenance+"Alarm", "maintenance/alarm", `{}`),
		unary(maintenance+"Downgrade", "maintenance/downgrade", `{"version":"3.6"}`),
		unary(auth+"AuthStatus", "auth/status", `{}`),
		unary(auth+"UserAdd", "auth/user/add", `{"name":"u","password":"p"}`),
		unary(auth+"UserGet", "auth/user/get", `{"name":"u"}`),
		unary(auth+"UserList", "auth/user/list", `{}`),
		unary(auth+"UserDelete", "auth/user/delete", `{"name":"u"}`),
		unary(auth+"RoleList", "auth/role/list", `{}`),
	}
}

// unsupported returns the routes by which Go's etcd does not answer the call.
func (c call) unsupported() []string {
	if c.url == "" {
		return []string{"json", "grpc-proxy"}
	}
	if c.name == watch+" progress" {
		return []string{"grpc-proxy"}
	}
	return nil
}
