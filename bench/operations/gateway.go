package main

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"

	"google.golang.org/genproto/googleapis/api/annotations"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// A gatewayConn lets generated clients call the JSON gateway at this URL. A stream sends a single request.
type gatewayConn string

var fromJSON = protojson.UnmarshalOptions{DiscardUnknown: true}

func (g gatewayConn) Invoke(c context.Context, method string, request, reply any, _ ...grpc.CallOption) error {
	body, err := g.post(c, method, request)
	if err != nil {
		return err
	}
	defer body.Close()
	return fromJSON.Unmarshal(must(io.ReadAll(body)), reply.(proto.Message))
}

func (g gatewayConn) NewStream(c context.Context, _ *grpc.StreamDesc, method string, _ ...grpc.CallOption) (grpc.ClientStream, error) {
	return &gatewayStream{open: func(request any) (io.ReadCloser, error) { return g.post(c, method, request) }}, nil
}

func (g gatewayConn) post(c context.Context, method string, message any) (io.ReadCloser, error) {
	name := protoreflect.FullName(strings.ReplaceAll(method[1:], "/", "."))
	options := must(protoregistry.GlobalFiles.FindDescriptorByName(name)).Options()
	path := proto.GetExtension(options, annotations.E_Http).(*annotations.HttpRule).GetPost()
	if path == "" {
		return nil, status.Error(codes.Unimplemented, "the gateway has no "+method)
	}
	body := bytes.NewReader(must(protojson.Marshal(message.(proto.Message))))
	request := must(http.NewRequestWithContext(c, http.MethodPost, string(g)+path, body))
	if fields, ok := metadata.FromOutgoingContext(c); ok {
		request.Header["Authorization"] = fields.Get("token")
	}
	response, err := web.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode == http.StatusOK {
		return response.Body, nil
	}
	defer response.Body.Close()
	var refusal struct {
		Code    codes.Code
		Message string
	}
	check(json.NewDecoder(response.Body).Decode(&refusal))
	return nil, status.Error(refusal.Code, refusal.Message)
}

// A gatewayStream ends with the context of its call.
type gatewayStream struct {
	grpc.ClientStream
	open  func(request any) (io.ReadCloser, error)
	lines *json.Decoder
}

func (s *gatewayStream) SendMsg(request any) error {
	body, err := s.open(request)
	if err == nil {
		s.lines = json.NewDecoder(body)
	}
	return err
}

func (s *gatewayStream) CloseSend() error { return nil }

func (s *gatewayStream) RecvMsg(reply any) error {
	var line struct{ Result, Error json.RawMessage }
	if err := s.lines.Decode(&line); err != nil {
		return err
	}
	if line.Error != nil {
		return status.Error(codes.Unknown, string(line.Error))
	}
	return fromJSON.Unmarshal(line.Result, reply.(proto.Message))
}
