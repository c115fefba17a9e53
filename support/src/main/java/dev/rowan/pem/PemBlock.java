package dev.rowan.pem;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A block of a PEM file, such as a key or a certificate. A file may hold several, and text between
 * them.
 *
 * @param label the kind of content, such as {@code RSA PRIVATE KEY}
 * @param body base64, after some headers if a password protects it
 */
record PemBlock(String label, String body) {
  private static final String BEGIN = "-----BEGIN ";

  /**
   * What may stand before a block on its line: blanks, a byte order mark, or the end of another
   * block. Other text, such as {@code #}, turns the block into a comment.
   */
  private static final String LINE_START = "(?:^|(?<=-----))(?:\u00ef\u00bb\u00bf)?[ \\t]*+";

  /**
   * Finds the whole blocks with certain labels, in their order.
   *
   * @param labels a regular expression without groups
   */
  static List<PemBlock> all(byte[] file, String labels) {
    return pattern(labels)
        .matcher(text(file))
        .results()
        .map(block -> new PemBlock(block.group(1), block.group(2)))
        .toList();
  }

  /** Counts the blocks with certain labels that begin, whole or not. */
  static long begun(byte[] file, String labels) {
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
   * Decodes the body, without its headers.
   *
   * @throws IllegalArgumentException if it is damaged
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
