import java.util.List;
import org.junit.platform.engine.EngineDiscoveryRequest;
import org.junit.platform.engine.EngineExecutionListener;
import org.junit.platform.engine.ExecutionRequest;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.TestEngine;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.UniqueId;
import org.junit.platform.engine.discovery.ClassSelector;
import org.junit.platform.engine.support.descriptor.AbstractTestDescriptor;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.EngineDescriptor;

/** An engine whose tests are no methods, as Kotest's. Selecting this class runs its one test. */
public final class Sentences implements TestEngine {

  @Override
  public String getId() {
    return "sentences";
  }

  @Override
  public TestDescriptor discover(EngineDiscoveryRequest request, UniqueId id) {
    TestDescriptor root = new EngineDescriptor(id, "Sentences");
    if (request.getSelectorsByType(ClassSelector.class).get(0).getJavaClass() == Sentences.class) {
      TestDescriptor parent = root;
      for (String name : List.of("the class", "a voucher", "is signed")) {
        TestDescriptor child =
            new AbstractTestDescriptor(parent.getUniqueId().append("part", name), name, ClassSource.from(getClass())) {
              @Override
              public Type getType() {
                return name.equals("is signed") ? Type.TEST : Type.CONTAINER;
              }
            };
        parent.addChild(child);
        parent = child;
      }
    }
    return root;
  }

  @Override
  public void execute(ExecutionRequest request) {
    run(request.getRootTestDescriptor(), request.getEngineExecutionListener());
  }

  private static void run(TestDescriptor node, EngineExecutionListener listener) {
    listener.executionStarted(node);
    if (node.isTest()) {
      Runners.startOnce("sentence");
    }
    node.getChildren().forEach(child -> run(child, listener));
    listener.executionFinished(node, TestExecutionResult.successful());
  }
}
