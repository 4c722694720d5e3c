package dev.cairn.v2.admin;

import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.transport.http.HttpResponse;
import java.util.List;

/**
 * Immutable. The changes that a request leads to, and its response.
 *
 * @param changes of users and roles, to be applied one after the other; empty if the request is refused or changes
 *     nothing
 * @param response the response after all changes have been applied
 */
record Plan(List<InternalRaftRequest.Builder> changes, HttpResponse response) {
    static Plan refuse(AuthRefusal refusal) {
        return refuse(Replies.refusal(refusal));
    }

    static Plan refuse(HttpResponse response) {
        return new Plan(List.of(), response);
    }
}
