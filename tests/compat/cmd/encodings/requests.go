package main

import (
	"fmt"
	"math/rand"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"
)

// generator makes requests over few keys, leases, users and roles, so that they meet.
type generator struct{ *rand.Rand }

const (
	keyCount   = 200
	leaseCount = 40
)

func (g generator) oneIn(n int) bool { return g.Intn(n) == 0 }

func (g generator) request() proto.Message {
	switch choice := g.Intn(100); {
	case choice < 35:
		return g.put()
	case choice < 45:
		return g.deleteRange()
	case choice < 80:
		return g.txn(2)
	case choice < 83:
		return &pb.LeaseGrantRequest{ID: g.lease(), TTL: 100_000 + g.Int63n(1000)}
	case choice < 85:
		return &pb.LeaseRevokeRequest{ID: g.lease()}
	case choice < 86: // a raised alarm would stop the writes
		actions := []pb.AlarmRequest_AlarmAction{pb.AlarmRequest_GET, pb.AlarmRequest_DEACTIVATE}
		return &pb.AlarmRequest{Action: actions[g.Intn(2)], MemberID: g.Uint64(),
			Alarm: pb.AlarmType(g.Intn(3))}
	}
	return g.authRequest()
}

func keyAt(number int) []byte { return fmt.Appendf(nil, "key%03d", number) }

// keys is one key, or a short range.
func (g generator) keys() (key, rangeEnd []byte) {
	first := g.Intn(keyCount)
	if g.oneIn(4) {
		rangeEnd = keyAt(first + 1 + g.Intn(3))
	}
	return keyAt(first), rangeEnd
}

func (g generator) value() []byte { return []byte("abc")[:g.Intn(4)] }

func (g generator) lease() int64 { return g.Int63n(leaseCount) - leaseCount/4 }

func (g generator) put() *pb.PutRequest {
	put := &pb.PutRequest{Key: keyAt(g.Intn(keyCount)), PrevKv: g.oneIn(4),
		IgnoreValue: g.oneIn(20), IgnoreLease: g.oneIn(20)}
	if !put.IgnoreValue {
		put.Value = g.value()
	}
	if !put.IgnoreLease && g.oneIn(8) {
		put.Lease = g.lease()
	}
	return put
}

func (g generator) deleteRange() *pb.DeleteRangeRequest {
	key, rangeEnd := g.keys()
	return &pb.DeleteRangeRequest{Key: key, RangeEnd: rangeEnd, PrevKv: g.oneIn(4)}
}

// rangeRequest cannot fail. In a transaction that another member has proposed, etcd 3.6.17 skips
// the ranges, and writes although one of them fails on the other members.
func (g generator) rangeRequest() *pb.RangeRequest {
	key, rangeEnd := g.keys()
	return &pb.RangeRequest{Key: key, RangeEnd: rangeEnd, Limit: g.Int63n(3),
		SortOrder:  pb.RangeRequest_SortOrder(g.Intn(3)),
		SortTarget: pb.RangeRequest_SortTarget(g.Intn(5)),
		KeysOnly:   g.oneIn(4), CountOnly: g.oneIn(4), MinModRevision: g.Int63n(2)}
}

func (g generator) txn(depth int) *pb.TxnRequest {
	txn := &pb.TxnRequest{Success: g.operations(depth), Failure: g.operations(depth)}
	for range g.Intn(3) {
		txn.Compare = append(txn.Compare, g.compare())
	}
	return txn
}

func (g generator) operations(depth int) (all []*pb.RequestOp) {
	for range g.Intn(3) {
		operation := &pb.RequestOp{}
		switch choice := g.Intn(8); {
		case choice == 0:
			operation.Request = &pb.RequestOp_RequestRange{RequestRange: g.rangeRequest()}
		case choice == 1:
			operation.Request = &pb.RequestOp_RequestDeleteRange{
				RequestDeleteRange: g.deleteRange()}
		case choice == 2 && depth > 0:
			operation.Request = &pb.RequestOp_RequestTxn{RequestTxn: g.txn(depth - 1)}
		default:
			operation.Request = &pb.RequestOp_RequestPut{RequestPut: g.put()}
		}
		all = append(all, operation)
	}
	return all
}

// compare sometimes has an operand that is not its target's, or none.
func (g generator) compare() *pb.Compare {
	compare := &pb.Compare{Result: pb.Compare_CompareResult(g.Intn(4)),
		Target: pb.Compare_CompareTarget(g.Intn(5))}
	compare.Key, compare.RangeEnd = g.keys()
	operand := compare.Target
	if g.oneIn(5) {
		operand = pb.Compare_CompareTarget(g.Intn(6))
	}
	switch number := g.Int63n(3); operand {
	case pb.Compare_VERSION:
		compare.TargetUnion = &pb.Compare_Version{Version: number}
	case pb.Compare_CREATE:
		compare.TargetUnion = &pb.Compare_CreateRevision{CreateRevision: number}
	case pb.Compare_MOD:
		compare.TargetUnion = &pb.Compare_ModRevision{ModRevision: number}
	case pb.Compare_VALUE:
		compare.TargetUnion = &pb.Compare_Value{Value: g.value()}
	case pb.Compare_LEASE:
		compare.TargetUnion = &pb.Compare_Lease{Lease: number}
	}
	return compare
}

func (g generator) authRequest() proto.Message {
	user, role := fmt.Sprint("user", g.Intn(4)), fmt.Sprint("role", g.Intn(3))
	key, rangeEnd := keyAt(g.Intn(2)), [][]byte{nil, keyAt(5)}[g.Intn(2)]
	choices := []proto.Message{
		&pb.AuthUserAddRequest{Name: user, Password: "secret"},
		&pb.AuthUserAddRequest{Name: user, Options: &authpb.UserAddOptions{NoPassword: g.oneIn(2)}},
		&pb.AuthUserChangePasswordRequest{Name: user, Password: "another"},
		&pb.AuthUserChangePasswordRequest{Name: user, HashedPassword: "aGFzaA=="},
		&pb.AuthUserGrantRoleRequest{User: user, Role: role},
		&pb.AuthUserRevokeRoleRequest{Name: user, Role: role},
		&pb.AuthUserGetRequest{Name: user},
		&pb.AuthUserListRequest{},
		&pb.AuthRoleAddRequest{Name: role},
		&pb.AuthRoleGrantPermissionRequest{Name: role, Perm: &authpb.Permission{
			PermType: authpb.Permission_Type(g.Intn(3)), Key: key, RangeEnd: rangeEnd}},
		&pb.AuthRoleRevokePermissionRequest{Role: role, Key: key, RangeEnd: rangeEnd},
		&pb.AuthRoleGetRequest{Role: role},
		&pb.AuthRoleListRequest{},
		&pb.AuthStatusRequest{},
	}
	if g.oneIn(2) {
		choices = append(choices, &pb.AuthUserDeleteRequest{Name: user},
			&pb.AuthRoleDeleteRequest{Role: role})
	}
	return choices[g.Intn(len(choices))]
}
