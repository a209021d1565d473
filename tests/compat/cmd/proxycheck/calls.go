package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	healthpb "google.golang.org/grpc/health/grpc_health_v1"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// The random calls use the keys from firstKey to forbiddenKey.
const (
	markerKey    = "A" // Writing it advances the revision without an event for most watches.
	quietKey     = "B" // Only prepareSharedWatch watches it.
	firstKey     = "a"
	forbiddenKey = "h"
)

func (p *play) key() []byte {
	if p.oneIn(100) {
		return nil
	}
	return []byte{firstKey[0] + byte(p.random.Intn(int(forbiddenKey[0]-firstKey[0])+1))}
}

func (p *play) rangeEnd() []byte {
	switch p.random.Intn(8) {
	case 0:
		return []byte{0}
	case 1, 2:
		return p.key()
	default:
		return nil
	}
}

func (p *play) leaseID() int64 { return 1 + p.random.Int63n(4) }

// someRevision returns a revision that may also be compacted or in the future.
func (p *play) someRevision() int64 {
	first := max(1, p.compacted-3)
	return first + p.random.Int63n(p.revision+4-first)
}

func (p *play) putRequest() *pb.PutRequest {
	request := &pb.PutRequest{Key: p.key(), Value: fmt.Append(nil, p.calls), PrevKv: p.oneIn(2)}
	if p.oneIn(5) {
		request.Lease = p.leaseID()
	}
	return request
}

func (p *play) rangeRequest() *pb.RangeRequest {
	request := &pb.RangeRequest{Key: p.key(), RangeEnd: p.rangeEnd(), Serializable: p.oneIn(2)}
	if p.oneIn(4) {
		request.Revision = p.someRevision()
	}
	if p.oneIn(4) {
		request.Limit, request.KeysOnly, request.CountOnly = p.random.Int63n(3), p.oneIn(2), p.oneIn(4)
	}
	return request
}

func (p *play) send(request *pb.PutRequest) error {
	return compare(p, "user", request, func(ctx context.Context, s *side) (*pb.PutResponse, error) {
		return s.KV.Put(ctx, request)
	})
}

func (p *play) put() error { return p.send(p.putRequest()) }

func (p *play) putMarker() error { return p.send(&pb.PutRequest{Key: []byte(markerKey)}) }

// putLarge writes a value just below the members' limit, just above it, or above gRPC's limit
// there. It then overwrites the value, so that later reads stay small.
func (p *play) putLarge() error {
	size := maxRequestBytes + []int{-1000, 1000, 1 << 20}[p.random.Intn(3)]
	key := p.key()
	if err := p.send(&pb.PutRequest{Key: key, Value: make([]byte, size)}); err != nil {
		return err
	}
	return p.send(&pb.PutRequest{Key: key})
}

func (p *play) deleteRange() error {
	request := &pb.DeleteRangeRequest{Key: p.key(), RangeEnd: p.rangeEnd(), PrevKv: p.oneIn(2)}
	return compare(p, "user", request, func(ctx context.Context, s *side) (*pb.DeleteRangeResponse, error) {
		return s.KV.DeleteRange(ctx, request)
	})
}

func (p *play) read() error {
	request := p.rangeRequest()
	return compare(p, "user", request, func(ctx context.Context, s *side) (*pb.RangeResponse, error) {
		response, err := s.KV.Range(ctx, request)
		if err == nil && request.Serializable {
			response.Header = nil // A cached response has the revision at which it was read.
		}
		return response, err
	})
}

func (p *play) txn() error {
	operations := func() (ops []*pb.RequestOp) {
		for range p.random.Intn(4) {
			op := &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: p.putRequest()}}
			if p.oneIn(2) {
				op.Request = &pb.RequestOp_RequestRange{RequestRange: p.rangeRequest()}
			}
			ops = append(ops, op)
		}
		return ops
	}
	request := &pb.TxnRequest{
		Compare: []*pb.Compare{{
			Key: p.key(), Target: pb.Compare_MOD, Result: pb.Compare_LESS,
			TargetUnion: &pb.Compare_ModRevision{ModRevision: p.someRevision()},
		}},
		Success: operations(), Failure: operations(),
	}
	return compare(p, "user", request, func(ctx context.Context, s *side) (*pb.TxnResponse, error) {
		response, err := s.KV.Txn(ctx, request)
		for _, op := range response.GetResponses() {
			keepOnlyRevision(op.GetResponsePut().GetHeader())
			keepOnlyRevision(op.GetResponseRange().GetHeader())
		}
		return response, err
	})
}

func (p *play) compact() error { return p.compactAt(p.someRevision()) }

// compactAt first waits for pending events, since a watch that lags may be canceled.
func (p *play) compactAt(revision int64) error {
	if err := p.awaitEvents(); err != nil {
		return err
	}
	request := &pb.CompactionRequest{Revision: revision}
	return compare(p, "root", request, func(ctx context.Context, s *side) (*pb.CompactionResponse, error) {
		response, err := s.KV.Compact(ctx, request)
		if err == nil {
			p.compacted = revision
		}
		return response, err
	})
}

func (p *play) useLease() error {
	id := p.leaseID()
	switch p.random.Intn(4) {
	case 0:
		request := &pb.LeaseRevokeRequest{ID: id}
		return compare(p, "user", request, func(ctx context.Context, s *side) (*pb.LeaseRevokeResponse, error) {
			return s.Lease.LeaseRevoke(ctx, request)
		})
	case 1:
		request := &pb.LeaseTimeToLiveRequest{ID: id, Keys: true}
		return compare(p, "user", request, func(ctx context.Context, s *side) (*pb.LeaseTimeToLiveResponse, error) {
			response, err := s.Lease.LeaseTimeToLive(ctx, request)
			if err == nil {
				response.Header, response.TTL = nil, min(response.TTL, 1)
				slices.SortFunc(response.Keys, bytes.Compare)
			}
			return response, err
		})
	default:
		request := &pb.LeaseGrantRequest{ID: id, TTL: 3600}
		return compare(p, "user", request, func(ctx context.Context, s *side) (*pb.LeaseGrantResponse, error) {
			return s.Lease.LeaseGrant(ctx, request)
		})
	}
}

// keepAlive renews some leases on a stream that it half-closes at once. The responses are compared
// as a list of the leases that exist.
func (p *play) keepAlive() error {
	ids := []int64{p.leaseID(), p.leaseID(), p.leaseID()}
	return compare(p, "user", ids, func(ctx context.Context, s *side) (*pb.LeaseLeasesResponse, error) {
		stream, err := s.Lease.LeaseKeepAlive(ctx)
		if err != nil {
			return nil, err
		}
		for _, id := range ids {
			_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: id}) // Recv returns any error.
		}
		_ = stream.CloseSend()
		var renewed []*pb.LeaseStatus
		for {
			response, err := stream.Recv()
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				return nil, err
			}
			renewed = append(renewed, &pb.LeaseStatus{ID: response.ID * min(response.TTL, 1)})
		}
		slices.SortFunc(renewed, func(a, b *pb.LeaseStatus) int { return cmp.Compare(a.ID, b.ID) })
		return &pb.LeaseLeasesResponse{Leases: renewed}, nil
	})
}

func (p *play) checkHealth() error {
	request := &healthpb.HealthCheckRequest{}
	return compare(p, "user", request, func(ctx context.Context, s *side) (*healthpb.HealthCheckResponse, error) {
		return healthpb.NewHealthClient(s.Conn).Check(ctx, request)
	})
}
