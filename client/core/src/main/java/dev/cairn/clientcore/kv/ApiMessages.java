package dev.cairn.clientcore.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.cairn.client.Compare;
import dev.cairn.client.Event;
import dev.cairn.client.KeyRange;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Keys;
import dev.cairn.client.NestedTxn;
import dev.cairn.client.Op;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.client.Selection;
import dev.cairn.client.Txn;
import dev.cairn.client.TxnResult;
import dev.cairn.client.TxnStep;
import dev.cairn.proto.etcdserverpb.Compare.CompareResult;
import dev.cairn.proto.etcdserverpb.Compare.CompareTarget;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.ResponseOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.LongUnaryOperator;

/** Converts between the types of the API and etcd's messages. Stateless. */
public final class ApiMessages {
    private static final int PAGE_BYTES = 8 << 20;

    /** This limit bounds the size of a page if the next values are much larger than those before. */
    private static final int PAGE_KEYS_MAX = 16_000;

    private static final int FIRST_PAGE_KEYS = 1000;

    /** The approximate heap that an entry takes besides its key and its value. */
    private static final int ENTRY_BYTES = 160;

    private ApiMessages() {}

    /** Wraps the array without a copy. The array must not change afterwards. */
    public static ByteString wrap(byte[] bytes) {
        return UnsafeByteOperations.unsafeWrap(bytes);
    }

    public static RangeRequest range(Query query) {
        RangeRequest.Builder request = RangeRequest.newBuilder()
                .setKey(wrap(query.keys().start()))
                .setRangeEnd(wrap(query.keys().end()))
                .setRevision(query.revision())
                .setLimit(pageKeys(query))
                .setSerializable(query.options().contains(Query.Option.SERIALIZABLE))
                .setKeysOnly(query.options().contains(Query.Option.KEYS_ONLY));
        if (query.options().contains(Query.Option.OLDEST)) {
            request.setSortTarget(RangeRequest.SortTarget.CREATE)
                    .setSortOrder(RangeRequest.SortOrder.ASCEND)
                    .setLimit(hasDefaultLimit(query) ? 1 : query.limit());
        }
        return request.build();
    }

    /** To etcd, a bound of 0 means none. No key has the revision 1, so that bound excludes all keys. */
    public static RangeRequest range(Selection selection) {
        Query query = selection.query();
        LongUnaryOperator upperBound = max -> max == Long.MAX_VALUE ? 0 : Math.max(1, max);
        RangeRequest.SortTarget target = switch (selection.sortKey()) {
            case KEY -> RangeRequest.SortTarget.KEY;
            case VALUE -> RangeRequest.SortTarget.VALUE;
            case VERSION -> RangeRequest.SortTarget.VERSION;
            case CREATE_REVISION -> RangeRequest.SortTarget.CREATE;
            case MOD_REVISION -> RangeRequest.SortTarget.MOD;
        };
        return range(query).toBuilder()
                .setLimit(hasDefaultLimit(query) ? 0 : query.limit())
                .setSortTarget(target)
                .setSortOrder(selection.descending() ? RangeRequest.SortOrder.DESCEND : RangeRequest.SortOrder.ASCEND)
                .setMinCreateRevision(selection.created().min())
                .setMaxCreateRevision(upperBound.applyAsLong(selection.created().max()))
                .setMinModRevision(selection.modified().min())
                .setMaxModRevision(upperBound.applyAsLong(selection.modified().max()))
                .build();
    }

    public static PutRequest put(Op.Put put) {
        return PutRequest.newBuilder()
                .setKey(wrap(Keys.bytes(put.key())))
                .setValue(ByteString.copyFrom(put.value()))
                .setLease(put.lease())
                .build();
    }

    public static DeleteRangeRequest delete(KeyRange keys) {
        return DeleteRangeRequest.newBuilder()
                .setKey(wrap(keys.start()))
                .setRangeEnd(wrap(keys.end()))
                .build();
    }

    public static TxnRequest txn(Txn txn) {
        return txn(TxnTrees.of(txn));
    }

    public static TxnRequest txn(NestedTxn txn) {
        TxnRequest.Builder request = TxnRequest.newBuilder();
        txn.conditions().forEach(condition -> fill(request.addCompareBuilder(), condition));
        txn.success().forEach(operation -> request.addSuccess(operation(operation)));
        txn.failure().forEach(operation -> request.addFailure(operation(operation)));
        return request.build();
    }

    private static RequestOp.Builder operation(TxnStep operation) {
        if (operation instanceof Op.Put put) {
            return RequestOp.newBuilder().setRequestPut(put(put));
        }
        if (operation instanceof Op.Delete delete) {
            return RequestOp.newBuilder().setRequestDeleteRange(delete(delete.keys()));
        }
        if (operation instanceof Op.Get get) {
            return RequestOp.newBuilder().setRequestRange(range(get.query()));
        }
        if (operation instanceof Selection selection) {
            return RequestOp.newBuilder().setRequestRange(range(selection));
        }
        return RequestOp.newBuilder()
                .setRequestTxn(txn(TxnTrees.subtree(operation).orElseThrow()));
    }

    private static void fill(dev.cairn.proto.etcdserverpb.Compare.Builder message, Compare condition) {
        if (condition instanceof Compare.OfValue value) {
            message.setKey(wrap(Keys.bytes(value.key())))
                    .setResult(CompareResult.valueOf(value.relation().name()))
                    .setTarget(CompareTarget.VALUE)
                    .setValue(wrap(Keys.bytes(value.value())));
            return;
        }
        Compare.OfField field = (Compare.OfField) condition;
        message.setKey(wrap(Keys.bytes(field.key())))
                .setResult(CompareResult.valueOf(field.relation().name()));
        switch (field.field()) {
            case VERSION -> message.setTarget(CompareTarget.VERSION).setVersion(field.number());
            case CREATE_REVISION -> message.setTarget(CompareTarget.CREATE).setCreateRevision(field.number());
            case MOD_REVISION -> message.setTarget(CompareTarget.MOD).setModRevision(field.number());
            case LEASE -> message.setTarget(CompareTarget.LEASE).setLease(field.number());
        }
    }

    public static Page page(Query query, RangeResponse response) {
        return page(query, response, response.getMore() && !query.options().contains(Query.Option.OLDEST));
    }

    public static Page page(Selection selection, RangeResponse response) {
        return page(selection.query(), response, false);
    }

    private static Page page(Query query, RangeResponse response, boolean hasNext) {
        long revision =
                query.revision() != 0 ? query.revision() : response.getHeader().getRevision();
        List<KeyValue> keyValues = new ArrayList<>(response.getKvsCount());
        response.getKvsList().forEach(each -> keyValues.add(keyValue(each)));
        if (!hasNext) {
            return new Page(keyValues, revision, response.getCount(), Optional.empty());
        }
        byte[] last = response.getKvs(response.getKvsCount() - 1).getKey().toByteArray();
        KeyRange rest =
                KeyRange.of(Arrays.copyOf(last, last.length + 1), query.keys().end());
        Query next = new Query(rest, revision, pageKeys(query), query.options());
        return hasDefaultLimit(query)
                ? Page.partial(keyValues, revision, response.getCount(), next)
                : new Page(keyValues, revision, response.getCount(), Optional.of(next));
    }

    private static int pageKeys(Query query) {
        return hasDefaultLimit(query) ? FIRST_PAGE_KEYS : query.limit();
    }

    public static long heapBytesOf(KeyValue version) {
        return ENTRY_BYTES + version.key().length() + version.valueSize();
    }

    /** Returns whether the application has left the size of the pages to the client. */
    public static boolean hasDefaultLimit(Query query) {
        return query.limit() == Query.NO_LIMIT;
    }

    /**
     * Returns the query after this page, sized by the page's bytes. etcd counts the whole rest of the range for each
     * page, so many short pages cost it quadratic time.
     *
     * @param bytesMax the limit of a response
     */
    public static Optional<Query> nextPage(Page page, long bytesMax) {
        return page.next().map(rest -> {
            long bytes = page.keyValuesSoFar().stream()
                    .mapToLong(each -> each.key().length() + each.valueSize())
                    .sum();
            long fitting =
                    Math.min(PAGE_BYTES, bytesMax / 4) * page.keyValuesSoFar().size() / Math.max(1, bytes);
            return rest.limit(Math.clamp(fitting, 1, PAGE_KEYS_MAX));
        });
    }

    /** Returns the query to try after this one has had a response that was too large. */
    public static Query shorterPage(Query query) {
        return query.limit(Math.min(FIRST_PAGE_KEYS, pageKeys(query) / 2));
    }

    public static TxnResult result(Txn txn, TxnResponse response) {
        return TxnTrees.flat(
                result(TxnTrees.of(txn), response, response.getHeader().getRevision()));
    }

    /** @param revision the revision of the outermost response, because etcd leaves it out of the inner responses */
    public static NestedTxn.Result result(NestedTxn txn, TxnResponse response, long revision) {
        List<TxnStep> ran = response.getSucceeded() ? txn.success() : txn.failure();
        List<Page> pages = new ArrayList<>();
        List<NestedTxn.Result> nested = new ArrayList<>();
        long deleted = 0;
        for (int i = 0; i < ran.size(); i++) {
            ResponseOp part = response.getResponses(i);
            if (ran.get(i) instanceof Op.Get get) {
                pages.add(page(get.query(), part.getResponseRange()));
            } else if (ran.get(i) instanceof Selection selection) {
                pages.add(page(selection, part.getResponseRange()));
            }
            TxnTrees.subtree(ran.get(i)).ifPresent(inner -> nested.add(result(inner, part.getResponseTxn(), revision)));
            deleted += part.getResponseDeleteRange().getDeleted();
        }
        return new NestedTxn.Result(response.getSucceeded(), revision, pages, deleted, nested);
    }

    public static Event event(dev.cairn.proto.mvccpb.Event event) {
        return new Event(
                Keys.of(event.getKv().getKey().toByteArray()),
                event.getKv().getModRevision(),
                event.getType() == dev.cairn.proto.mvccpb.Event.EventType.PUT
                        ? Optional.of(keyValue(event.getKv()))
                        : Optional.empty(),
                event.hasPrevKv() ? Optional.of(keyValue(event.getPrevKv())) : Optional.empty());
    }

    private static KeyValue keyValue(dev.cairn.proto.mvccpb.KeyValue stored) {
        return new KeyValue(
                Keys.of(stored.getKey().toByteArray()),
                stored.getValue().asReadOnlyByteBuffer(),
                stored.getCreateRevision(),
                stored.getModRevision(),
                stored.getVersion(),
                stored.getLease());
    }
}
