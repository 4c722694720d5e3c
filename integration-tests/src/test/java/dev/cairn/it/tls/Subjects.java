package dev.cairn.it.tls;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1EncodableVector;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1Primitive;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.DLSequence;
import org.bouncycastle.asn1.DLSet;

/**
 * Random certificate subjects: several parts with several attributes in any order, some of them common names, in every
 * string type and some other types.
 */
final class Subjects {
    private static final ASN1ObjectIdentifier COMMON_NAME = new ASN1ObjectIdentifier("2.5.4.3");

    /**
     * Organization, unit, country, locality, serial number, email address, user ID, and two that only resemble a common
     * name.
     */
    private static final List<ASN1ObjectIdentifier> OTHERS = List.of(
                    "2.5.4.10",
                    "2.5.4.11",
                    "2.5.4.6",
                    "2.5.4.7",
                    "2.5.4.5",
                    "1.2.840.113549.1.9.1",
                    "0.9.2342.19200300.100.1.1",
                    "2.5.4.3.1",
                    "2.5.29.3")
            .stream()
            .map(ASN1ObjectIdentifier::new)
            .toList();

    /** UTF8String, NumericString, PrintableString, T61String, IA5String, BMPString. */
    private static final int[] STRINGS = {12, 18, 19, 20, 22, 30};

    /** OCTET STRING, VisibleString, GeneralString, UniversalString. */
    private static final int[] OTHER_TYPES = {4, 26, 27, 28};

    private static final int BMP = 30;

    /** Root is excluded, since it may query all users. */
    private static final List<String> TEXTS = List.of(
            "alice",
            "node",
            "0 815",
            "Doe, Jane",
            "team=web",
            "a+b",
            "back\\slash",
            "\"quoted\"",
            "<a>;b",
            "#dead",
            " edges ",
            "system:node:n*&1",
            "mail@invalid",
            "under_score",
            "Zo\u00eb",
            "\u6f22\u5b57",
            "\ud83d\ude00",
            "nul\0",
            "",
            "long ".repeat(2000));

    private final Random random;

    Subjects(Random random) {
        this.random = random;
    }

    /**
     * A subject.
     *
     * @param commonName the text of its last common name; empty if there is none
     */
    record Subject(ASN1Sequence encoded, String commonName) {}

    Subject next() throws IOException {
        String last = "";
        ASN1EncodableVector parts = new ASN1EncodableVector();
        for (int i = random.nextInt(4); i >= 0; i--) {
            ASN1EncodableVector attributes = new ASN1EncodableVector();
            for (int j = random.nextInt(3); j >= 0; j--) {
                boolean common = random.nextInt(5) < 2;
                String text = TEXTS.get(random.nextInt(TEXTS.size()));
                ASN1EncodableVector attribute = new ASN1EncodableVector();
                attribute.add(common ? COMMON_NAME : OTHERS.get(random.nextInt(OTHERS.size())));
                attribute.add(value(text));
                attributes.add(new DLSequence(attribute));
                last = common ? text : last;
            }
            parts.add(new DLSet(attributes));
        }
        return new Subject(new DLSequence(parts), last);
    }

    /** Usually of a type that can represent the text. */
    private ASN1Encodable value(String text) throws IOException {
        int type = STRINGS[random.nextInt(STRINGS.length)];
        boolean ascii = StandardCharsets.US_ASCII.newEncoder().canEncode(text);
        if (random.nextInt(60) == 0) {
            type = OTHER_TYPES[random.nextInt(OTHER_TYPES.length)];
        } else if (random.nextInt(30) != 0 && (!ascii || (type != BMP && !text.matches("[A-Za-z0-9 ]*")))) {
            type = 12;
        } else if (type == 18 && random.nextInt(30) != 0) {
            type = 19;
        }
        if (type == BMP && !text.codePoints().allMatch(Character::isBmpCodePoint)) {
            // The JDK cannot load a certificate with surrogates in a BMPString, so the test could not present it.
            type = 12;
        }
        byte[] content = text.getBytes(
                type == BMP
                        ? StandardCharsets.UTF_16BE
                        : type == 12 ? StandardCharsets.UTF_8 : StandardCharsets.ISO_8859_1);
        return ASN1Primitive.fromByteArray(encoded(type, content));
    }

    private static byte[] encoded(int type, byte[] content) {
        byte[] length = content.length < 0x80
                ? new byte[] {(byte) content.length}
                : new byte[] {(byte) 0x82, (byte) (content.length >> 8), (byte) content.length};
        return java.nio.ByteBuffer.allocate(1 + length.length + content.length)
                .put((byte) type)
                .put(length)
                .put(content)
                .array();
    }
}
