package dev.cairn.mvcc;

/** The small tables besides the revisions, one for each of etcd's buckets. Keys and values have etcd's format. */
public enum Table {
    ALARM("alarm"),
    AUTH("auth"),
    AUTH_ROLES("authRoles"),
    AUTH_USERS("authUsers"),
    CLUSTER("cluster"),
    LEASE("lease"),
    MEMBERS("members"),
    MEMBERS_REMOVED("members_removed"),
    META("meta");

    private final String bucket;

    Table(String bucket) {
        this.bucket = bucket;
    }

    /** The name of the bucket in etcd. */
    public String bucket() {
        return bucket;
    }
}
