package dev.rowan.it.conformance;

/**
 * One case of the contract.
 *
 * @param name the ids of the rules, and a summary
 * @param script the requests, the same for every server
 */
public record Case(String name, Script script) {}
