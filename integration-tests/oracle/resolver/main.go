// Command resolver calls a service through etcd's resolver while its instances register. The module pins the last
// client that hands an instance's metadata to gRPC.
//
//	resolver ENDPOINT VALUE
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/naming/resolver"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	health "google.golang.org/grpc/health/grpc_health_v1"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	client, err := clientv3.NewFromURL(os.Args[1])
	check(err)
	builder, err := resolver.NewBuilder(client)
	check(err)
	service, err := grpc.NewClient("etcd:///services/shop",
		grpc.WithResolvers(builder), grpc.WithTransportCredentials(insecure.NewCredentials()))
	check(err)
	// Each further instance makes gRPC compare the addresses.
	for instance := range 20 {
		_, err = client.Put(ctx, fmt.Sprint("services/shop/", instance), os.Args[2])
		check(err)
		_, err = health.NewHealthClient(service).Check(ctx, &health.HealthCheckRequest{}, grpc.WaitForReady(true))
		check(err)
	}
	fmt.Println("served")
}
