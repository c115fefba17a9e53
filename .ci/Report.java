import javax.xml.parsers.DocumentBuilderFactory;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;

static final int SLOWEST = 20;

/** Prints the slowest test classes, the skipped tests and the totals from JUnit's XML reports. */
void main(String[] reports) throws Exception {
  // The reports include test output, which has more escaped characters than Java's XML parser
  // allows by default.
  System.setProperty("jdk.xml.maxGeneralEntitySizeLimit", "0");
  System.setProperty("jdk.xml.totalEntitySizeLimit", "0");
  Map<String, Double> seconds = new HashMap<>();
  List<String> skipped = new ArrayList<>();
  int tests = 0;
  int failed = 0;
  for (String report : reports) {
    var parser = DocumentBuilderFactory.newInstance().newDocumentBuilder();
    Element suite = parser.parse(new File(report)).getDocumentElement();
    seconds.put(suite.getAttribute("name"), Double.parseDouble(suite.getAttribute("time")));
    NodeList skips = suite.getElementsByTagName("skipped");
    for (int i = 0; i < skips.getLength(); i++) {
      skipped.add(describe((Element) skips.item(i)));
    }
    tests += suite.getElementsByTagName("testcase").getLength();
    failed += Integer.parseInt(suite.getAttribute("failures"));
    failed += Integer.parseInt(suite.getAttribute("errors"));
  }
  IO.println("Slowest test classes (several run in parallel):");
  seconds.entrySet().stream()
      .sorted(Map.Entry.<String, Double>comparingByValue().reversed())
      .limit(SLOWEST)
      .forEach(each -> IO.println("%6.0f s  %s".formatted(each.getValue(), each.getKey())));
  skipped.forEach(IO::println);
  int passed = tests - failed - skipped.size();
  IO.println("%d passed, %d failed, %d skipped".formatted(passed, failed, skipped.size()));
}

String describe(Element skip) {
  Element test = (Element) skip.getParentNode();
  String message = skip.getAttribute("message");
  String reason = message.isEmpty() ? skip.getTextContent() : message;
  return "skipped: %s %s: %s"
      .formatted(
          test.getAttribute("classname"),
          test.getAttribute("name"),
          reason
              .strip()
              .replaceFirst("^[\\w.]+Exception: ", "")
              .lines()
              .findFirst()
              .orElse("no reason"));
}
