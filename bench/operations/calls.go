package main

import (
	"context"
	"fmt"
	"io"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// A caller is one call of a row: an interface of a server, which has size keys under /all/, leases and roles.
type caller struct {
	context.Context
	conn  grpc.ClientConnInterface
	size  int
	lease int64
}

// calls has a row for every RPC. Those that undo each other share one, so that each row can be repeated.
var calls = []struct {
	name  string
	sized bool
	call  func(caller)
}{
	{"Range", true, func(c caller) { must(pb.NewKVClient(c.conn).Range(c, under("/all/"))) }},
	{"RangeStream", true, func(c caller) { toEnd(must(pb.NewKVClient(c.conn).RangeStream(c, under("/all/")))) }},
	{"Put, DeleteRange", true, func(c caller) {
		kv := pb.NewKVClient(c.conn)
		must(kv.Put(c, &pb.PutRequest{Key: key("/one/", 1), Value: text(1, 10*c.size)}))
		must(kv.DeleteRange(c, &pb.DeleteRangeRequest{Key: key("/one/", 1)}))
	}},
	{"Txn, Compact", true, func(c caller) {
		kv := pb.NewKVClient(c.conn)
		done := must(kv.Txn(c, &pb.TxnRequest{Success: []*pb.RequestOp{putOp(&pb.PutRequest{Key: key("/one/", 2)})}}))
		must(kv.Compact(c, &pb.CompactionRequest{Revision: done.GetHeader().GetRevision(), Physical: true}))
	}},
	{"Watch", false, func(c caller) {
		stream := must(pb.NewWatchClient(c.conn).Watch(c))
		check(stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{
			CreateRequest: &pb.WatchCreateRequest{Key: key("/one/", 3)}}}))
		must(stream.Recv())
	}},
	{"LeaseGrant, LeaseRevoke", true, func(c caller) {
		leases := pb.NewLeaseClient(c.conn)
		must(leases.LeaseRevoke(c, &pb.LeaseRevokeRequest{ID: must(leases.LeaseGrant(c, &pb.LeaseGrantRequest{TTL: 60})).ID}))
	}},
	{"LeaseKeepAlive, LeaseTimeToLive", true, func(c caller) {
		leases := pb.NewLeaseClient(c.conn)
		stream := must(leases.LeaseKeepAlive(c))
		check(stream.Send(&pb.LeaseKeepAliveRequest{ID: c.lease}))
		must(stream.Recv())
		must(leases.LeaseTimeToLive(c, &pb.LeaseTimeToLiveRequest{ID: c.lease}))
	}},
	{"LeaseLeases", true, func(c caller) { must(pb.NewLeaseClient(c.conn).LeaseLeases(c, &pb.LeaseLeasesRequest{})) }},
	{"Lock, Unlock", false, func(c caller) { lockOnce(c, c.conn, key("/lock", 1), c.lease) }},
	{"Campaign, Proclaim, Leader, Observe, Resign", false, func(c caller) {
		elections, name := v3electionpb.NewElectionClient(c.conn), &v3electionpb.LeaderRequest{Name: key("/vote", 1)}
		leadOnce(c, c.conn, name.Name, c.lease, func(leader *v3electionpb.LeaderKey) {
			must(elections.Proclaim(c, &v3electionpb.ProclaimRequest{Leader: leader, Value: text(1, 100)}))
			must(elections.Leader(c, name))
			must(must(elections.Observe(c, name)).Recv())
		})
	}},
	{"MemberAdd, MemberUpdate, MemberPromote, MemberList, MemberRemove", false, func(c caller) {
		cluster, absent := pb.NewClusterClient(c.conn), []string{"http://" + freeAddress()}
		id := must(cluster.MemberAdd(c, &pb.MemberAddRequest{PeerURLs: absent, IsLearner: true})).GetMember().GetID()
		defer func() { must(cluster.MemberRemove(c, &pb.MemberRemoveRequest{ID: id})) }()
		must(cluster.MemberList(c, &pb.MemberListRequest{}))
		// The learner does not run, so this times a refusal.
		_, _ = cluster.MemberPromote(c, &pb.MemberPromoteRequest{ID: id})
		must(cluster.MemberUpdate(c, &pb.MemberUpdateRequest{ID: id, PeerURLs: absent}))
	}},
	{"Status, Alarm, MoveLeader, Downgrade", false, func(c caller) {
		member := pb.NewMaintenanceClient(c.conn)
		must(member.MoveLeader(c, &pb.MoveLeaderRequest{TargetID: must(member.Status(c, &pb.StatusRequest{})).Leader}))
		must(member.Alarm(c, &pb.AlarmRequest{}))
		must(member.Downgrade(c, &pb.DowngradeRequest{Action: pb.DowngradeRequest_VALIDATE, Version: "3.6"}))
	}},
	{"Defragment", true, func(c caller) { must(pb.NewMaintenanceClient(c.conn).Defragment(c, &pb.DefragmentRequest{})) }},
	{"Hash, HashKV", true, func(c caller) {
		must(pb.NewMaintenanceClient(c.conn).Hash(c, &pb.HashRequest{}))
		must(pb.NewMaintenanceClient(c.conn).HashKV(c, &pb.HashKVRequest{}))
	}},
	{"Snapshot", true, func(c caller) { toEnd(must(pb.NewMaintenanceClient(c.conn).Snapshot(c, &pb.SnapshotRequest{}))) }},
	{"all calls on a user", true, func(c caller) {
		auth := pb.NewAuthClient(c.conn)
		must(auth.UserAdd(c, &pb.AuthUserAddRequest{Name: "guest", Password: "secret"}))
		must(auth.UserChangePassword(c, &pb.AuthUserChangePasswordRequest{Name: "guest", Password: "other"}))
		must(auth.UserGrantRole(c, &pb.AuthUserGrantRoleRequest{User: "guest", Role: "root"}))
		must(auth.UserGet(c, &pb.AuthUserGetRequest{Name: "guest"}))
		must(auth.UserList(c, &pb.AuthUserListRequest{}))
		must(auth.UserRevokeRole(c, &pb.AuthUserRevokeRoleRequest{Name: "guest", Role: "root"}))
		must(auth.UserDelete(c, &pb.AuthUserDeleteRequest{Name: "guest"}))
	}},
	{"all calls on a role", true, func(c caller) {
		auth, allowed := pb.NewAuthClient(c.conn), key("/one/", 4)
		must(auth.RoleAdd(c, &pb.AuthRoleAddRequest{Name: "guest"}))
		must(auth.RoleGrantPermission(c, &pb.AuthRoleGrantPermissionRequest{Name: "guest", Perm: &authpb.Permission{Key: allowed}}))
		must(auth.RoleGet(c, &pb.AuthRoleGetRequest{Role: "guest"}))
		must(auth.RoleList(c, &pb.AuthRoleListRequest{}))
		must(auth.RoleRevokePermission(c, &pb.AuthRoleRevokePermissionRequest{Role: "guest", Key: allowed}))
		must(auth.RoleDelete(c, &pb.AuthRoleDeleteRequest{Role: "guest"}))
	}},
	{"AuthStatus, AuthEnable, Authenticate, AuthDisable", true, func(c caller) {
		auth := pb.NewAuthClient(c.conn)
		must(auth.AuthStatus(c, &pb.AuthStatusRequest{}))
		must(auth.AuthEnable(c, &pb.AuthEnableRequest{}))
		token := must(auth.Authenticate(c, &pb.AuthenticateRequest{Name: "root", Password: "secret"})).Token
		must(auth.AuthDisable(withToken(c, token), &pb.AuthDisableRequest{}))
	}},
}

func lockOnce(c context.Context, conn grpc.ClientConnInterface, name []byte, lease int64) {
	locks := v3lockpb.NewLockClient(conn)
	must(locks.Unlock(c, &v3lockpb.UnlockRequest{Key: must(locks.Lock(c, &v3lockpb.LockRequest{Name: name, Lease: lease})).Key}))
}

func leadOnce(c context.Context, conn grpc.ClientConnInterface, name []byte, lease int64, lead func(*v3electionpb.LeaderKey)) {
	elections := v3electionpb.NewElectionClient(conn)
	leader := must(elections.Campaign(c, &v3electionpb.CampaignRequest{Name: name, Lease: lease})).Leader
	lead(leader)
	must(elections.Resign(c, &v3electionpb.ResignRequest{Leader: leader}))
}

func toEnd[T any](stream interface{ Recv() (T, error) }) {
	for _, err := stream.Recv(); err != io.EOF; _, err = stream.Recv() {
		check(err)
	}
}

// The size is the number of keys, of leases and of roles, and a tenth of the length of a value.
func everyCall() {
	overGrpc := func(s *server) grpc.ClientConnInterface { return s.conn }
	p := startPair(nil, "--bcrypt-cost=4")
	timeInterfaces(p, p[:], map[string]func(*server) grpc.ClientConnInterface{
		"gRPC": overGrpc,
		"JSON": func(s *server) grpc.ClientConnInterface { return gatewayConn(s.url()) },
	})
	p.each((*server).kill)
	p, member := startProxies("--bcrypt-cost=4")
	timeInterfaces(p, []*server{member}, map[string]func(*server) grpc.ClientConnInterface{"proxy": overGrpc})
}

func timeInterfaces(p pair, members []*server, interfaces map[string]func(*server) grpc.ClientConnInterface) {
	const lease = 1
	for _, s := range members {
		must(s.LeaseGrant(ctx, &pb.LeaseGrantRequest{ID: lease, TTL: 3600}))
		must(s.UserAdd(ctx, &pb.AuthUserAddRequest{Name: "root", Password: "secret"}))
		must(s.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: "root", Role: "root"}))
	}
	have := 0
	for _, n := range sizes(100) {
		for _, s := range members {
			s.fill("/all/", n, 256, 0)
			parallel(n-have, 8, func(i int) {
				s.grant()
				must(s.RoleAdd(ctx, &pb.AuthRoleAddRequest{Name: string(key("role", have+i))}))
			})
		}
		for via, connect := range interfaces {
			for _, row := range calls {
				call := func(s *server) int {
					c, cancel := context.WithTimeout(ctx, callTimeout)
					defer cancel()
					row.call(caller{c, connect(s), n, lease})
					return 0
				}
				name := fmt.Sprintf("%s, one caller: %s", via, row.name)
				if (row.sized || have == 0) && wanted(name) && isOffered(p[etcd], call) {
					p.write(name, n, 0, call)
				}
			}
		}
		have = n
	}
}

// isOffered is false if the interface lacks an RPC. Any other failure is left for the measurement to report.
func isOffered(s *server, call func(*server) int) (offered bool) {
	defer func() {
		failure, _ := recover().(error)
		offered = status.Code(failure) != codes.Unimplemented
	}()
	call(s)
	return true
}
