package dev.skep.admission.access;

import dev.skep.api.model.Access.Grant;

/**
 * A setting that a deployer may use only with a grant.
 *
 * @param setting a noun phrase that names the setting and contains no credentials
 */
record RequiredGrant(Grant grant, String setting) {
  String describe() {
    return setting + " requires the grant '" + grant.wireName() + "'";
  }
}
