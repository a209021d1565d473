package main

import (
	"context"
	"fmt"
	"math/rand"

	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// play makes the random calls of one run on both sides.
type play struct {
	*stage
	random              *rand.Rand
	streams             []*streamPair
	revision, compacted int64
	calls, events       int
}

// action is one kind of step. Its weight says how often it is chosen.
type action struct {
	weight int
	do     func(*play) error
}

var actions = []action{
	{50, (*play).put}, {10, (*play).deleteRange}, {16, (*play).txn}, {40, (*play).read},
	{1, (*play).putLarge}, {12, (*play).useLease}, {4, (*play).keepAlive}, {1, (*play).checkHealth},
	{4, (*play).compact}, {2, (*play).replaceStream}, {16, (*play).createWatch},
	{6, (*play).cancelWatch}, {10, (*play).requestProgress}, {2, (*play).syncWatches},
}

func newPlay(s *stage, seed int64) *play {
	return &play{stage: s, random: rand.New(rand.NewSource(seed)), revision: 1}
}

func (p *play) round(f fault, calls int) error {
	if err := p.act(calls); err != nil {
		return err
	}
	if err := p.prepareSharedWatch(); err != nil {
		return err
	}
	repair, err := p.disturb(f)
	if err != nil {
		return err
	}
	if err := p.syncWatches(); err != nil {
		return err
	}
	if err := p.act(calls); err != nil {
		return err
	}
	if err := p.checkPages(); err != nil {
		return err
	}
	if err := repair(); err != nil {
		return err
	}
	return p.syncWatches()
}

func (p *play) act(calls int) error {
	total := 0
	for _, a := range actions {
		total += a.weight
	}
	for range calls {
		chosen, share := 0, p.random.Intn(total)
		for ; share >= actions[chosen].weight; chosen++ {
			share -= actions[chosen].weight
		}
		p.calls++
		if err := actions[chosen].do(p); err != nil {
			return err
		}
	}
	return nil
}

// compare makes the call on both sides, without retries. The responses or errors must be equal.
func compare[Response proto.Message](p *play, user string, request any,
	call func(context.Context, *side) (Response, error),
) error {
	var responses [2]Response
	var errs [2]error
	for i, s := range []*side{p.direct, p.proxied} {
		errs[i] = s.as(user, callTimeout, func(ctx context.Context) (err error) {
			responses[i], err = call(ctx, s)
			return err
		})
		if withHeader, ok := any(responses[i]).(interface{ GetHeader() *pb.ResponseHeader }); ok {
			keepOnlyRevision(withHeader.GetHeader())
			p.revision = max(p.revision, withHeader.GetHeader().GetRevision())
		}
	}
	if status.Convert(errs[0]).String() != status.Convert(errs[1]).String() ||
		!proto.Equal(responses[0], responses[1]) {
		return fmt.Errorf("%T %.300v\n  %s: %.600v, %v\n  %s: %.600v, %v", request, fmt.Sprint(request),
			p.direct.name, fmt.Sprint(responses[0]), errs[0],
			p.proxied.name, fmt.Sprint(responses[1]), errs[1])
	}
	return nil
}

// keepOnlyRevision clears the fields in which two clusters differ.
func keepOnlyRevision(header *pb.ResponseHeader) {
	if header != nil {
		header.ClusterId, header.MemberId, header.RaftTerm = 0, 0, 0
	}
}

func (p *play) oneIn(n int) bool { return p.random.Intn(n) == 0 }
