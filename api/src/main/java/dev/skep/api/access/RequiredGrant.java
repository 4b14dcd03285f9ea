package dev.skep.api.access;

import dev.skep.api.model.Access.Grant;

/**
 * A setting that a deployer may use only with a grant.
 *
 * @param setting a noun phrase that names the setting and contains no credentials
 */
public record RequiredGrant(Grant grant, String setting) {
  /** Returns a message that names the setting and the grant. */
  public String describe() {
    return setting + " requires the grant '" + grant.wireName() + "'";
  }
}
