package dev.cairn.dns;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Header;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.PTRRecord;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.ReverseMap;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.Section;

/**
 * One DNS query, and the reading of its response. The JDK's own client has no EDNS, and cannot begin with TCP. dnsjava
 * only encodes and decodes here: its resolvers would leave a thread and a shutdown hook in an application. Immutable.
 *
 * @param <T> the content of a record
 */
final class Question<T> {
    record Type<T>(int code, Function<Record, T> reader) {}

    static final Type<String> PTR = new Type<>(org.xbill.DNS.Type.PTR, ptr -> text(((PTRRecord) ptr).getTarget()));
    static final Type<Names.Service> SRV = new Type<>(org.xbill.DNS.Type.SRV, srv -> service((SRVRecord) srv));

    /** A datagram of this size needs no fragments. etcd announces the same. */
    static final int DATAGRAM_BYTES_MAX = 1232;

    private static final int NAME_BYTES_MAX = 255;

    private final Message query;
    private final Type<T> type;

    /** @param name must be {@linkplain #isValid valid} */
    Question(String name, Type<T> type) {
        this.type = type;
        query = Message.newQuery(Record.newRecord(Name.fromConstantString(name), type.code(), DClass.IN));
        query.addRecord(new OPTRecord(DATAGRAM_BYTES_MAX, 0, 0), Section.ADDITIONAL);
    }

    /** Whether the name is absolute, and fits into a query. */
    static boolean isValid(String name) {
        return name.length() < NAME_BYTES_MAX && name.matches("([\\w-]{1,63}\\.)+");
    }

    /** The name of the PTR records of an address. */
    static String reversed(InetAddress address) {
        return ReverseMap.fromAddress(address).toString();
    }

    byte[] query() {
        return query.toWire();
    }

    /** Returns null if the bytes are malformed, or are not the response to this question. */
    @Nullable
    Message responseIn(byte[] bytes) {
        try {
            Message message = new Message(bytes);
            Header header = message.getHeader();
            boolean answers = header.getID() == query.getHeader().getID()
                    && header.getFlag(Flags.QR)
                    && query.getQuestion().equals(message.getQuestion());
            return answers ? message : null;
        } catch (IOException e) {
            return null;
        }
    }

    /**
     * The records of the wanted type, without the aliases that lead to them. Empty if the name has none.
     *
     * @throws ProtocolException if another server should be asked
     */
    List<T> records(@Nullable Message response) throws ProtocolException {
        if (response == null) {
            throw new ProtocolException("the response is malformed, or belongs to another query");
        }
        if (response.getRcode() == Rcode.NXDOMAIN) {
            return List.of();
        }
        List<Record> answers = response.getSection(Section.ANSWER);
        Header header = response.getHeader();
        boolean isReferral = answers.isEmpty() && !header.getFlag(Flags.AA) && !header.getFlag(Flags.RA);
        if (response.getRcode() != Rcode.NOERROR || isReferral) {
            throw new ProtocolException("the server fails, refuses, or refers to others");
        }
        return answers.stream()
                .filter(answer -> answer.getType() == type.code())
                .map(type.reader())
                .toList();
    }

    private static Names.Service service(SRVRecord srv) {
        return new Names.Service(srv.getPriority(), srv.getWeight(), srv.getPort(), text(srv.getTarget()));
    }

    /** A dot within a label must not pass for the border of a domain. */
    private static String text(Name name) {
        return name.toString().replace("\\.", "\\046");
    }
}
