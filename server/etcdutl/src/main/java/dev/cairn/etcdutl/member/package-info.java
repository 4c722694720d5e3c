/**
 * The steps of the runbooks, behind {@code etcdutl member}. Each step first looks at what is already done, so it can be
 * repeated after an interruption. {@link dev.cairn.etcdutl.member.MembershipSteps} uses only etcd's API, and
 * {@link dev.cairn.etcdutl.member.LocalFiles} works on the directories of both servers. {@code trim} and
 * {@code seed} are the steps that a chart takes without an operator: see {@link dev.cairn.etcdutl.member.MemberTrim}
 * and {@link dev.cairn.etcdutl.member.ListedPeers}. All run on the main thread.
 */
@NullMarked
package dev.cairn.etcdutl.member;

import org.jspecify.annotations.NullMarked;
