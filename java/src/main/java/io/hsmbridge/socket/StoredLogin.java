package io.hsmbridge.socket;

import io.hsmbridge.engine.Janitor;
import java.nio.ByteBuffer;

/**
 * A login to repeat in a new session. The password is kept outside the heap, so that no heap dump
 * shows it, and is overwritten when nothing refers to the login any more.
 */
record StoredLogin(String user, ByteBuffer password) {

  /** Copies the password, which the caller wipes. */
  StoredLogin(String user, byte[] bytes) {
    this(user, ByteBuffer.allocateDirect(bytes.length).put(bytes).flip());
    ByteBuffer buffer = password;
    Janitor.whenUnreachable(this, () -> buffer.put(new byte[buffer.remaining()]));
  }
}
