package dev.cairn.crypto;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.function.IntPredicate;
import org.bouncycastle.asn1.ASN1BMPString;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1IA5String;
import org.bouncycastle.asn1.ASN1NumericString;
import org.bouncycastle.asn1.ASN1PrintableString;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.ASN1Set;
import org.bouncycastle.asn1.ASN1String;
import org.bouncycastle.asn1.ASN1T61String;
import org.bouncycastle.asn1.ASN1TaggedObject;
import org.bouncycastle.asn1.ASN1UTF8String;
import org.bouncycastle.asn1.x500.style.BCStyle;

/**
 * Reads the subject of a certificate by the rules of Go's parser, so that a certificate identifies the same user and
 * the same member as in etcd. Stateless.
 */
public final class SubjectName {
    /** The index of the subject in a certificate that contains its version; one less in others. */
    private static final int SUBJECT = 5;

    private SubjectName() {}

    /**
     * The common name as plain text: the last such attribute of the subject, empty if there is none.
     *
     * @throws CertificateException when an attribute is not valid text of one of the six types that Go reads
     */
    public static String commonName(X509Certificate certificate) throws CertificateException {
        // The bytes as they were signed: X500Principal reorders the attributes of each part.
        byte[] signed = certificate.getTBSCertificate();
        try {
            ASN1Sequence content = ASN1Sequence.getInstance(signed);
            int place = content.getObjectAt(0) instanceof ASN1TaggedObject ? SUBJECT : SUBJECT - 1;
            String name = "";
            for (ASN1Encodable part : ASN1Sequence.getInstance(content.getObjectAt(place))) {
                for (ASN1Encodable element : ASN1Set.getInstance(part)) {
                    ASN1Sequence attribute = ASN1Sequence.getInstance(element);
                    String value = text(attribute.getObjectAt(1));
                    if (attribute.getObjectAt(0).equals(BCStyle.CN)) {
                        name = value;
                    }
                }
            }
            return name;
        } catch (RuntimeException e) {
            // The library reports malformed input by various runtime exceptions.
            throw new CertificateException("x509: invalid subject: " + e.getMessage(), e);
        }
    }

    private static String text(ASN1Encodable value) throws CertificateException {
        if (value instanceof ASN1UTF8String || value instanceof ASN1T61String) {
            return ((ASN1String) value).getString();
        }
        if (value instanceof ASN1PrintableString printable) {
            return checked("PrintableString", printable.getString(), SubjectName::isPrintable);
        }
        if (value instanceof ASN1IA5String ia5) {
            return checked("IA5String", ia5.getString(), c -> c < 0x80);
        }
        if (value instanceof ASN1NumericString numeric) {
            return checked("NumericString", numeric.getString(), c -> (c >= '0' && c <= '9') || c == ' ');
        }
        if (value instanceof ASN1BMPString bmp) {
            String text = bmp.getString();
            return checked(
                    "BMPString",
                    text.endsWith("\0") ? text.substring(0, text.length() - 1) : text,
                    c -> !Character.isSurrogate((char) c) && c < 0xfffe && !(c >= 0xfdd0 && c <= 0xfdef));
        }
        throw new CertificateException("x509: invalid subject: unsupported string type");
    }

    private static String checked(String type, String text, IntPredicate allowed) throws CertificateException {
        if (!text.chars().allMatch(allowed)) {
            throw new CertificateException("x509: invalid subject: invalid " + type);
        }
        return text;
    }

    /** The character set of X.680, plus the two characters that certificates in use contain. */
    private static boolean isPrintable(int c) {
        return (c >= 'a' && c <= 'z')
                || (c >= 'A' && c <= 'Z')
                || (c >= '0' && c <= '9')
                || " '()+,-./:=?*&".indexOf(c) >= 0;
    }
}
