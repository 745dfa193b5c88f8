package io.hsmbridge.finding;

import io.hsmbridge.caller.Calls;

/** Notes a program's use of public members that no source shows in AWS's jar. */
public final class ExtraMembers {

  private ExtraMembers() {}

  /** Notes the running method or constructor of a class, if the program has called it. */
  public static void called(Class<?> type) {
    Calls.ofProgramTo(type).ifPresent(method -> used(type.getSimpleName() + "." + method));
  }

  /** Notes a member, such as {@code KeyType.EC_EDWARDS}. */
  public static void used(String member) {
    Outbox.send(Notice.note("extra-members", member));
  }
}
