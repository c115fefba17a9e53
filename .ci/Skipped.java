import javax.xml.parsers.DocumentBuilderFactory;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;

/** Prints the skipped tests of JUnit's XML reports with their reasons, and then the totals. */
void main(String[] reports) throws Exception {
  // Reports hold the tests' output, with more escaped characters than Java allows by default.
  System.setProperty("jdk.xml.maxGeneralEntitySizeLimit", "0");
  System.setProperty("jdk.xml.totalEntitySizeLimit", "0");
  int tests = 0;
  int skipped = 0;
  for (String report : reports) {
    var suite = DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(new File(report));
    NodeList skips = suite.getElementsByTagName("skipped");
    for (int i = 0; i < skips.getLength(); i++) {
      Element skip = (Element) skips.item(i);
      Element test = (Element) skip.getParentNode();
      String message = skip.getAttribute("message");
      String reason = message.isEmpty() ? skip.getTextContent() : message;
      IO.println(
          "skipped: %s %s: %s"
              .formatted(
                  test.getAttribute("classname"),
                  test.getAttribute("name"),
                  reason
                      .strip()
                      .replaceFirst("^[\\w.]+Exception: ", "")
                      .lines()
                      .findFirst()
                      .orElse("no reason")));
    }
    tests += suite.getElementsByTagName("testcase").getLength();
    skipped += skips.getLength();
  }
  IO.println("%d tests, of which %d were skipped".formatted(tests, skipped));
}
