package com.cavium.key;

public interface Handle {}
