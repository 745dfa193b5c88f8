package io.hsmbridge.spi;

/**
 * A key factory that JCA may try after another provider's. It must answer at once, so it cannot
 * keep JCA from dropping its exception, as {@link DeferredGenerator} does.
 */
interface FailoverFactory {

  /** Passes each further refusal to {@link ProviderSearch#logRefusal}. */
  void logRefusals();
}
