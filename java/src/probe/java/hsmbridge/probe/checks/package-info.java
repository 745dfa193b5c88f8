/** The checks. The probe runs each class of this package, so shared code is in the one above. */
package hsmbridge.probe.checks;
