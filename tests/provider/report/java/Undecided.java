import com.sun.source.tree.*;
import com.sun.source.util.*;
import javax.lang.model.element.Element;
import javax.lang.model.element.ExecutableElement;
import javax.lang.model.type.TypeKind;
import javax.lang.model.type.TypeMirror;

/** Prints each place in the given sources that creates an exception with neither a decision nor a cause. */
public final class Undecided extends SourceCheck {

  public static void main(String[] sources) throws Exception {
    new Undecided().check(sources);
  }

  @Override
  public Void visitNewClass(NewClassTree creation, Void nothing) {
    if (isThrowable(creation) && creation.getArguments().stream().noneMatch(this::isThrowable) && !isDecided()) {
      print(creation);
    }
    return super.visitNewClass(creation, nothing);
  }

  @Override
  public Void visitMemberReference(MemberReferenceTree reference, Void nothing) {
    if (reference.getMode() == MemberReferenceTree.ReferenceMode.NEW && isThrowable(reference.getQualifierExpression())) {
      var constructor = (ExecutableElement) trees.getElement(getCurrentPath());
      if (constructor.getParameters().stream().map(Element::asType).noneMatch(this::isThrowable)) {
        print(reference);
      }
    }
    return super.visitMemberReference(reference, nothing);
  }

  private boolean isDecided() {
    TreePath parent = getCurrentPath().getParentPath();
    if (!(parent.getLeaf() instanceof MethodInvocationTree call)) {
      return false;
    }
    Element method = trees.getElement(parent);
    return method.getEnclosingElement().toString().equals("io.hsmbridge.finding.Refusal")
        || method.getSimpleName().contentEquals("withCause") && isThrowable(call.getArguments().get(1));
  }

  private boolean isThrowable(Tree expression) {
    return isThrowable(trees.getTypeMirror(new TreePath(getCurrentPath(), expression)));
  }

  private boolean isThrowable(TypeMirror type) {
    TypeMirror throwable = task.getElements().getTypeElement("java.lang.Throwable").asType();
    return type.getKind() != TypeKind.NULL && task.getTypes().isSubtype(type, throwable);
  }

  private void print(Tree tree) {
    CompilationUnitTree unit = getCurrentPath().getCompilationUnit();
    long line = unit.getLineMap().getLineNumber(trees.getSourcePositions().getStartPosition(unit, tree));
    System.out.println(unit.getSourceFile().getName() + ":" + line);
  }
}
