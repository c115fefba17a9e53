package dev.rowan.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.Documents;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that docs/configuration.md lists all flags. */
class DocumentedFlagsTest {
  @Test
  void documentedFlagsMatchCode() throws IOException {
    List<List<String>> expected = new ArrayList<>();
    for (Flag.Group group : Flag.Group.values()) {
      Stream.of(Flag.values())
          .filter(flag -> flag.group == group && flag.isSupported())
          .map(flag -> List.of("`" + flag.dashed() + "`", fallback(flag), flag.help))
          .forEach(expected::add);
    }

    assertThat(Documents.table(Documents.CONFIGURATION, "Flags"))
        .containsExactlyElementsOf(expected);
  }

  private static String fallback(Flag flag) {
    return flag.defaultValue.isEmpty() ? "-" : flag.defaultValue;
  }

  /**
   * Some unsupported flags are accepted with certain values. The documentation lists those values
   * in parentheses.
   */
  @Test
  void documentedIgnoredAndRejectedEtcdFlagsMatchCode() throws IOException {
    String section = Documents.section(Documents.CONFIGURATION, "Other flags of etcd");

    assertThat(section).contains(sentence(Flag.Support.NO_MEANING));
    assertThat(section).contains(sentence(Flag.Support.NOT_SERVED));
  }

  private static String sentence(Flag.Support support) {
    return Stream.of(Flag.values())
        .filter(flag -> flag.support == support)
        .map(flag -> "`" + flag.dashed() + "`" + idleValues(flag))
        .collect(Collectors.joining(", ", ": ", "."));
  }

  private static String idleValues(Flag flag) {
    boolean any = flag.support == Flag.Support.NOT_SERVED && !flag.noOpValues.isEmpty();
    return !any ? "" : " (" + String.join(", ", flag.noOpValues) + ")";
  }
}
