package io.hsmbridge.run;

import io.hsmbridge.caller.Calls;
import io.hsmbridge.context.JvmWide;
import java.security.Provider;
import java.security.Security;

/**
 * Lets a program under test register its new provider, although that name is taken: by the provider
 * of {@code CloudHsmTest}, or by one of an earlier test. JCA would silently keep the old one.
 *
 * <p>The old one goes only at that moment, because a program may create a provider without
 * registering it. The only code of a provider that {@link Security#insertProviderAt} calls is
 * {@link Provider#getName}: before the insertion to refuse a name that is taken, and after it to
 * find the position.
 *
 * <p>JDK 17 asks before it reads the list of providers, but JDK 25 has read it by then, and inserts
 * into that copy. So the old provider also gives up its name until the new one is in the list. JDK
 * 25 then returns the old one's position if that was the lower one.
 */
final class Registration {

  /** What is left to do while JCA inserts the new provider. */
  private enum Step {
    MAKE_ROOM,
    FINISH,
    NONE
  }

  private static final String SPARE_NAME = "hsmbridge's replaced provider";

  /** The provider that this thread is replacing. It may be of another class loader. */
  private static final ThreadLocal<Provider> LEAVING =
      JvmWide.value("leaving provider", ThreadLocal::new);

  private static volatile Provider fromStaticInitializer;

  private final String name;
  private volatile Step next = Step.MAKE_ROOM;

  /** Prepares for a provider that the program has just created, and whose name is taken. */
  Registration(String name) {
    this.name = name;
  }

  /** Returns whether a provider has replaced another one in code that will not run again. */
  static boolean isFromStaticInitializer(Provider provider) {
    return provider != null && provider == fromStaticInitializer;
  }

  /** Returns the position of a provider, from 1; 0 if it is not registered. */
  static int positionOf(Provider provider) {
    // Providers are maps, and `indexOf` would compare their contents.
    Provider[] registered = Security.getProviders();
    for (int index = 0; index < registered.length; index++) {
      if (registered[index] == provider) {
        return index + 1;
      }
    }
    return 0;
  }

  /** Returns a provider's own name, or another one while this thread is replacing the provider. */
  static String nameOf(Provider provider, String ownName) {
    return LEAVING.get() == provider ? SPARE_NAME : ownName;
  }

  /** Replaces the old provider if JCA is asking for the name in order to register the new one. */
  void whenAskedForName() {
    Step step = next;
    if (step == Step.NONE || !Calls.isInInsertionOfProvider()) {
      return;
    }

    // The calls below ask for names too.
    next = Step.NONE;
    Provider registered = Security.getProvider(name);
    if (registered == null) {
      next = Step.FINISH;
    } else if (step == Step.MAKE_ROOM) {
      Security.removeProvider(name);
      LEAVING.set(registered);
      next = Step.FINISH;
    } else {
      finish(registered);
    }
  }

  /** Removes the old provider again, if JCA's new list has brought it back. */
  private void finish(Provider provider) {
    int position = positionOf(provider);
    Security.removeProvider(SPARE_NAME);
    LEAVING.remove();

    // The position that the program has asked for does not count the old provider.
    if (positionOf(provider) != position) {
      Security.removeProvider(name);
      Security.insertProviderAt(provider, position);
    }
    if (Calls.isInStaticInitializer()) {
      fromStaticInitializer = provider;
    }
  }
}
