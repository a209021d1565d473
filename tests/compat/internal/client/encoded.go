package client

import (
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
)

// Encoded is a request that is sent byte for byte, by a call with the option SendEncoded.
type Encoded []byte

// SendEncoded makes a call take an Encoded as its request.
var SendEncoded = grpc.ForceCodec(encodedCodec{})

type encodedCodec struct{}

func (encodedCodec) Name() string { return "proto" }

func (encodedCodec) Marshal(message any) ([]byte, error) { return message.(Encoded), nil }

func (encodedCodec) Unmarshal(data []byte, message any) error {
	return proto.Unmarshal(data, message.(proto.Message))
}
