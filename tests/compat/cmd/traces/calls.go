package main

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
)

type call struct {
	name string
	run  func(context.Context, *grpc.ClientConn)
}

// unary ignores the outcome, which the span must show.
func unary(name, method string, request, response any) call {
	return call{name, func(ctx context.Context, conn *grpc.ClientConn) {
		_ = conn.Invoke(ctx, "/etcdserverpb."+method, request, response)
	}}
}

func calls() []call {
	a, z := []byte("a"), []byte("z")
	put := &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: z, Value: []byte("secret"), Lease: 7}}}
	get := &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: a}}}
	nested := &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: &pb.TxnRequest{}}}
	return []call{
		unary("a grant", "Lease/LeaseGrant", &pb.LeaseGrantRequest{ID: 7, TTL: 60}, &pb.LeaseGrantResponse{}),
		unary("a put", "KV/Put", &pb.PutRequest{Key: a, Value: []byte("secret")}, &pb.PutResponse{}),
		unary("a put without a key", "KV/Put", &pb.PutRequest{}, &pb.PutResponse{}),
		unary("a put with an unknown lease", "KV/Put", &pb.PutRequest{Key: a, Lease: 9}, &pb.PutResponse{}),
		unary("a range", "KV/Range", &pb.RangeRequest{Key: a, RangeEnd: z, Limit: 3, Revision: 2, KeysOnly: true}, &pb.RangeResponse{}),
		unary("a range in the future", "KV/Range", &pb.RangeRequest{Key: a, Revision: 99}, &pb.RangeResponse{}),
		unary("a txn", "KV/Txn", &pb.TxnRequest{Compare: []*pb.Compare{{Key: z}}, Success: []*pb.RequestOp{nested, get, put}, Failure: []*pb.RequestOp{get}}, &pb.TxnResponse{}),
		unary("a txn that reads", "KV/Txn", &pb.TxnRequest{Success: []*pb.RequestOp{get}}, &pb.TxnResponse{}),
		{"a range as a stream", rangeStream},
		{"two renewals", keepAlive},
		{"two watches", watch},
		unary("a deletion", "KV/DeleteRange", &pb.DeleteRangeRequest{Key: a, RangeEnd: z}, &pb.DeleteRangeResponse{}),
		unary("a compaction", "KV/Compact", &pb.CompactionRequest{Revision: 3, Physical: true}, &pb.CompactionResponse{}),
		unary("a time to live", "Lease/LeaseTimeToLive", &pb.LeaseTimeToLiveRequest{ID: 7}, &pb.LeaseTimeToLiveResponse{}),
		unary("a revocation", "Lease/LeaseRevoke", &pb.LeaseRevokeRequest{ID: 7}, &pb.LeaseRevokeResponse{}),
		unary("a status", "Maintenance/Status", &pb.StatusRequest{}, &pb.StatusResponse{}),
		unary("an error of the server", "Maintenance/Downgrade", &pb.DowngradeRequest{Action: 9}, &pb.DowngradeResponse{}),
	}
}

func rangeStream(ctx context.Context, conn *grpc.ClientConn) {
	stream, err := pb.NewKVClient(conn).RangeStream(ctx, &pb.RangeRequest{Key: []byte("a"), RangeEnd: []byte{0}, Limit: 5})
	for err == nil {
		_, err = stream.Recv()
	}
}

func keepAlive(ctx context.Context, conn *grpc.ClientConn) {
	stream, err := pb.NewLeaseClient(conn).LeaseKeepAlive(ctx)
	if err != nil {
		return
	}
	_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: 7})
	_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: 8})
	_ = stream.CloseSend()
	for err == nil {
		_, err = stream.Recv()
	}
}

// The first watch is canceled by itself, and the second one ends with its stream.
func watch(ctx context.Context, conn *grpc.ClientConn) {
	stream, err := pb.NewWatchClient(conn).Watch(ctx)
	if err != nil {
		return
	}
	create := func(request *pb.WatchCreateRequest) *pb.WatchRequest {
		return &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: request}}
	}
	for _, request := range []*pb.WatchRequest{
		create(&pb.WatchCreateRequest{Key: []byte("m"), RangeEnd: []byte("n"), StartRevision: 1, PrevKv: true, WatchId: 5}),
		create(&pb.WatchCreateRequest{Key: []byte("zz"), RangeEnd: []byte{0}, ProgressNotify: true, Fragment: true}),
		{RequestUnion: &pb.WatchRequest_CancelRequest{CancelRequest: &pb.WatchCancelRequest{WatchId: 5}}},
	} {
		_ = stream.Send(request)
		_, _ = stream.Recv()
	}
}
