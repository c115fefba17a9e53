package dev.rowan.pem;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;

/**
 * One block of a PEM file, such as a key or a certificate. A file may contain several blocks, with
 * text between them.
 *
 * @param label the kind of content, such as {@code RSA PRIVATE KEY}
 * @param body the base64 data, preceded by headers if the block is password-protected
 */
record PemBlock(String label, String body) {
  private static final String BEGIN = "-----BEGIN ";

  /**
   * Matches what may precede a block on the same line: blanks, a byte order mark, or the end of
   * another block. Any other text, such as {@code #}, comments the block out.
   */
  private static final String LINE_START = "(?:^|(?<=-----))(?:\u00ef\u00bb\u00bf)?[ \\t]*+";

  /**
   * Returns the complete blocks that have one of the given labels, in file order.
   *
   * @param labels a regular expression without capturing groups
   */
  static List<PemBlock> all(byte[] file, String labels) {
    return pattern(labels)
        .matcher(text(file))
        .results()
        .map(block -> new PemBlock(block.group(1), block.group(2)))
        .toList();
  }

  /**
   * Counts the BEGIN lines that have one of the given labels, whether or not the block is complete.
   */
  static long countBeginLines(byte[] file, String labels) {
    return Pattern.compile(LINE_START + BEGIN + "(?:" + labels + ")-----", Pattern.MULTILINE)
        .matcher(text(file))
        .results()
        .count();
  }

  private static Pattern pattern(String labels) {
    String body = "((?:(?!-----).)*+)";
    return Pattern.compile(
        LINE_START + BEGIN + "(" + labels + ")-----" + body + "-----END \\1-----",
        Pattern.DOTALL | Pattern.MULTILINE);
  }

  private static String text(byte[] file) {
    return new String(file, StandardCharsets.ISO_8859_1);
  }

  /**
   * Decodes the body, ignoring its headers.
   *
   * @throws IllegalArgumentException if the body is not valid base64
   */
  byte[] der() {
    return Base64.getDecoder().decode(body.replaceAll("(?m)^.*:.*$|\\s", ""));
  }

  /** Omits the body, which may be a secret. */
  @Override
  public String toString() {
    return label;
  }
}
