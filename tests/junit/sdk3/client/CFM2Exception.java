package com.cavium.cfm2;

public class CFM2Exception extends Exception {

  private static final long serialVersionUID = 1;
}
