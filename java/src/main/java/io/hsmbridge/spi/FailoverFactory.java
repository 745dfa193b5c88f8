package io.hsmbridge.spi;

import io.hsmbridge.connection.Failures;

/**
 * A key factory that JCA may try after another provider's. It must answer at once, so it cannot
 * keep JCA from dropping its exception, as {@link DeferredGenerator} does.
 */
interface FailoverFactory {

  /** Passes each further refusal to {@link ProviderSearch#logRefusal}. */
  void logRefusals();

  /** Returns what records the factory's exceptions. */
  Failures failures();
}
