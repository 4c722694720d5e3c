package dev.cairn.files;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;

/** The character U+FEFF at the start of a text, which tells UTF-16 and its byte order. Stateless. */
public final class ByteOrderMark {
    private ByteOrderMark() {}

    /** Returns UTF-16, which decodes both byte orders, if the text begins with its mark, otherwise {@code standard}. */
    public static Charset charset(byte[] text, Charset standard) {
        int mark = text.length < 2 ? 0 : (text[0] & 0xff) << Byte.SIZE | text[1] & 0xff;
        return mark == 0xfeff || mark == 0xfffe ? StandardCharsets.UTF_16 : standard;
    }
}
