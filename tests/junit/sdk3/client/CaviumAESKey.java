package com.cavium.key;

/** Its name comes before those of its supertypes. */
public class CaviumAESKey extends CaviumKey implements Cloneable, Handle {}
