// A bucket's list of lifecycle or CORS rules. S3 replaces such a list as a whole, so each change starts from the stored
// list, and sends the other rules back exactly as they came.
import * as s3 from '../client/s3.js';
import * as xml from '../client/xml.js';

export function ruleList(bucket, setting, rootName, ruleName) {
  const load = async () => xml.all(await s3.getSetting({bucket}, setting), ruleName);
  const store = (rules) =>
    s3.putSetting({bucket}, setting, rules.length > 0 ? {[rootName]: {[ruleName]: rules}} : null);
  return {
    load,
    add: async (rule) => store([...await load(), rule]),

    /** Without a replacement, it removes the rule. */
    async replace(rule, ...replacement) {
      const rules = await load();
      const index = rules.findIndex((stored) => stored.isEqualNode(rule));
      if (index < 0) throw new Error('This rule has been changed in the meantime. Reload the page.');
      rules.splice(index, 1, ...replacement);
      await store(rules);
    },
  };
}
