package dev.cairn.crypto;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PemBlockTest {
    private static final String A = "-----BEGIN CERTIFICATE-----\nAAEC\nAwQ=\n-----END CERTIFICATE-----\n";
    private static final String B = "-----BEGIN X-----\nBQY=\n-----END X-----\n";

    /** The same two blocks in different forms. */
    private static Map<String, byte[]> forms() {
        String clean = A + B;
        Map<String, String> texts = new LinkedHashMap<>();
        texts.put("clean", clean);
        texts.put("no line end at the end", clean.strip());
        texts.put("Windows", clean.replace("\n", "\r\n"));
        texts.put("old Mac", clean.replace("\n", "\r"));
        texts.put("blank lines", clean.replace("\n", "\n\n"));
        texts.put("blanks at the ends of lines", clean.replace("\n", " \t\n"));
        texts.put("long lines", clean.replace("AAEC\n", "AAEC"));
        texts.put("text around", "subject=x\n" + A + "issuer: y\n" + B + "end\n");
        Map<String, byte[]> forms = new LinkedHashMap<>();
        texts.forEach((what, text) -> forms.put(what, text.getBytes(StandardCharsets.US_ASCII)));
        forms.put("UTF-8 with a mark", ("\ufeff" + clean).getBytes(StandardCharsets.UTF_8));
        return forms;
    }

    @Test
    void shouldReadEveryFormAsTheCleanOne() throws Exception {
        for (Map.Entry<String, byte[]> form : forms().entrySet()) {
            List<PemBlock> blocks = PemBlock.in(form.getValue());
            assertThat(blocks).as(form.getKey()).extracting(PemBlock::type).containsExactly("CERTIFICATE", "X");
            assertThat(blocks.get(0).content()).as(form.getKey()).containsExactly(0, 1, 2, 3, 4);
            assertThat(blocks.get(1).content()).as(form.getKey()).containsExactly(5, 6);
        }
    }

    @Test
    void shouldReadHeaders() throws Exception {
        String key = "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\nAAEC\n"
                + "-----END RSA PRIVATE KEY-----";
        PemBlock block = PemBlock.in(key.getBytes(StandardCharsets.US_ASCII)).get(0);
        assertThat(block.content()).containsExactly(0, 1, 2);
        assertThat(block.isEncrypted()).isTrue();
        assertThat(PemBlock.in(A.getBytes(StandardCharsets.US_ASCII)).get(0).isEncrypted())
                .isFalse();
    }

    @Test
    void shouldNameTheLineOfDamage() {
        refuses(
                A + B.substring(0, 25),
                "line 5: the X that begins here is not lines of base64, followed by \"-----END X");
        refuses(A.replace("-----END CERTIFICATE-----\n", "") + B, "line 1: the CERTIFICATE that begins here");
        refuses(A + B.replace("END X", "END Y"), "line 5: the X that begins here");
        for (String damaged : List.of(A.replace("AwQ=", "Aw?="), A.replace("AwQ=", "A"), A.replace("\n", "\\n"))) {
            refuses(B + damaged, "line 4: the CERTIFICATE that begins here");
        }
        refuses(A.replace("\n", ""), "line 1: the CERTIFICATE that begins here");
        refuses(A + B.indent(2), "line 5: the X is indented or quoted");
        refuses(A.strip() + B, "line 4: the X is indented or quoted, or does not begin its line");
    }

    private static void refuses(String text, String message) {
        assertThatThrownBy(() -> PemBlock.in(text.getBytes(StandardCharsets.US_ASCII)))
                .isInstanceOf(PemBlock.MalformedPemException.class)
                .hasMessageStartingWith(message);
    }

    @Test
    void shouldSkipABlockThatIsCommentedOutOrDamagedBesideAValidOne() throws Exception {
        String valid = "-----BEGIN A-----\nAAAA\n-----END A-----\n";
        for (String retired :
                List.of("# " + valid, valid.replaceAll("(?m)^", "#"), "old: see -----BEGIN A-----\n", "x" + valid)) {
            List<String> warnings = new ArrayList<>();
            assertThat(PemBlock.in((retired + valid).getBytes(StandardCharsets.US_ASCII), warnings::add))
                    .as(retired)
                    .hasSize(1);
            assertThat(warnings).as(retired).hasSize(retired.startsWith("#") ? 0 : 1);
        }
        List<String> skipped = new ArrayList<>();
        assertThat(PemBlock.in(("-----BEGIN A-----\nAA\n" + valid).getBytes(StandardCharsets.US_ASCII), skipped::add))
                .hasSize(1);
        assertThat(skipped).singleElement().asString().startsWith("line 1");
    }
}
