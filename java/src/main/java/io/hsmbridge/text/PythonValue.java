package io.hsmbridge.text;

/**
 * Stands for a value of Python that has no equal in Java. {@code bridge/jvm/values.py} passes it
 * instead, so that a method refuses it like any other value of a wrong type.
 *
 * @param description such as "a negative int"; never the value, which may be secret
 */
public record PythonValue(String description) {}
