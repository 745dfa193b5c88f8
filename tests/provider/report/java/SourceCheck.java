import com.sun.source.util.JavacTask;
import com.sun.source.util.TreePathScanner;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import javax.tools.ToolProvider;

/** A check that visits sources after javac has resolved their names. */
abstract class SourceCheck extends TreePathScanner<Void, Void> {
  JavacTask task;
  Trees trees;

  final void check(String[] sources) throws IOException {
    var compiler = ToolProvider.getSystemJavaCompiler();
    var files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8);
    task = (JavacTask) compiler.getTask(null, files, null, List.of("-proc:none"), null, files.getJavaFileObjects(sources));
    trees = Trees.instance(task);

    var units = task.parse();
    task.analyze();
    units.forEach(unit -> scan(unit, null));
  }
}
