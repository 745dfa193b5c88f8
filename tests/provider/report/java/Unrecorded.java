import com.sun.source.tree.*;
import com.sun.source.util.*;
import javax.lang.model.element.Element;
import javax.lang.model.element.ExecutableElement;
import javax.lang.model.element.TypeElement;
import javax.lang.model.util.ElementFilter;

/**
 * Prints each entry method in the given sources that neither records a failure nor calls another entry method. An entry
 * method overrides one of JCA's service provider interfaces, as {@code engineSign} and {@code generateKeyPair} do.
 */
public final class Unrecorded extends SourceCheck {
  private boolean isRecorded;

  public static void main(String[] sources) throws Exception {
    new Unrecorded().check(sources);
  }

  @Override
  public Void visitMethod(MethodTree tree, Void nothing) {
    Element method = trees.getElement(getCurrentPath());
    if (tree.getBody() == null || !isEntry(method)) {
      return super.visitMethod(tree, nothing);
    }

    isRecorded = false;
    super.visitMethod(tree, nothing);
    if (!isRecorded) {
      System.out.println(method.getEnclosingElement().getSimpleName() + "." + method.getSimpleName());
    }
    return null;
  }

  @Override
  public Void visitMethodInvocation(MethodInvocationTree call, Void nothing) {
    noteCall();
    return super.visitMethodInvocation(call, nothing);
  }

  @Override
  public Void visitMemberReference(MemberReferenceTree reference, Void nothing) {
    noteCall();
    return super.visitMemberReference(reference, nothing);
  }

  private void noteCall() {
    Element called = trees.getElement(getCurrentPath());
    boolean records = called.getEnclosingElement().toString().equals("io.hsmbridge.connection.Failures")
        && called.getSimpleName().toString().matches("record|recordInit");
    // The JDK's own entry methods record nothing, and have no source here.
    isRecorded |= records || isEntry(called) && trees.getTree(called) != null;
  }

  private boolean isEntry(Element element) {
    if (!(element instanceof ExecutableElement method && method.getEnclosingElement() instanceof TypeElement owner)) {
      return false;
    }

    for (TypeElement type = parentOf(owner); type != null; type = parentOf(type)) {
      boolean isOfJca = type.getQualifiedName().toString().matches("javax?\\..*Spi");
      if (isOfJca && ElementFilter.methodsIn(type.getEnclosedElements()).stream()
          .anyMatch(ofJca -> task.getElements().overrides(method, ofJca, owner))) {
        return true;
      }
    }
    return false;
  }

  private TypeElement parentOf(TypeElement type) {
    return (TypeElement) task.getTypes().asElement(type.getSuperclass());
  }
}
