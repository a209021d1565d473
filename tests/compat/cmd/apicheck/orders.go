package main

import (
	"google.golang.org/protobuf/proto"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"etcdpp/tests/compat/internal/client"
)

// requestFor accounts for an intended difference. If a range has a sort target but no order, Go
// applies the limit before it sorts, and streams the range with keys repeated and skipped. Our
// server must answer such a request as Go answers it with the order ASCEND.
func (p *pair) requestFor(raw *client.Raw, request proto.Message) proto.Message {
	if raw != p.theirs.raw {
		return request
	}
	switch r := request.(type) {
	case *pb.RangeRequest:
		r = proto.CloneOf(r)
		addOrder(r)
		return r
	case *pb.TxnRequest:
		r = proto.CloneOf(r)
		addOrders(r)
		return r
	}
	return request
}

func addOrder(r *pb.RangeRequest) {
	if r.GetSortTarget() != pb.RangeRequest_KEY && r.GetSortOrder() == pb.RangeRequest_NONE {
		r.SortOrder = pb.RangeRequest_ASCEND
	}
}

func addOrders(txn *pb.TxnRequest) {
	for _, branch := range [][]*pb.RequestOp{txn.GetSuccess(), txn.GetFailure()} {
		for _, op := range branch {
			addOrder(op.GetRequestRange())
			addOrders(op.GetRequestTxn())
		}
	}
}
