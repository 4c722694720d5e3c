package dev.cairn.v2.admin;

import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.server.http.HttpAnswer;
import java.util.List;

/**
 * Immutable. The changes that a request leads to, and its response.
 *
 * @param changes of users and roles, to be applied one after the other; empty if the request is refused or changes
 *     nothing
 * @param answer the response after all changes have been applied
 */
record Plan(List<InternalRaftRequest.Builder> changes, HttpAnswer answer) {
    static Plan refuse(AuthRefusal refusal) {
        return refuse(Replies.refusal(refusal));
    }

    static Plan refuse(HttpAnswer answer) {
        return new Plan(List.of(), answer);
    }
}
