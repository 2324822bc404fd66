import { metricOf } from "../../core/base/metrics.ts";
import type { Answered, Finding } from "./findings.ts";

const OWN_FILES = "or replace the configured certificate files";

/** Finds members whose certificates would be rejected by clients of the other members. */
export function certificateFindings(answered: readonly Answered[]): readonly Finding[] {
  const certified = answered.filter(({ status }) => metricOf(status.measures, "issuer_checksum"));
  const alike = (one: Answered): number => certified.filter((other) => haveOneAuthority(one, other)).length;
  const [model] = certified.toSorted((one, other) => alike(other) - alike(one));
  return answered.flatMap((member) => {
    const flaw = flawOf(member, model ?? member);
    const consequence = "TLS clients may refuse it; members, kvcli and the library are not affected";
    return flaw === undefined ? [] : [{ severity: "warning", subject: member.name, consequence, ...flaw }];
  });
}

function flawOf(member: Answered, model: Answered): Pick<Finding, "evidence" | "remedy"> | undefined {
  const {
    name,
    status: { measures },
  } = member;
  const authority = `where DIR contains the CA of ${model.name}`;
  const isMissing = metricOf(measures, "issuer_checksum") === 0;
  if (isMissing && model !== member)
    return {
      evidence: `it has no usable certificate, unlike ${model.name}`,
      remedy: `kvadm cert renew ${name} --ca DIR, ${authority}; or set its tls.cert and tls.key`,
    };
  if (!haveOneAuthority(member, model))
    return {
      evidence: `its certificate was issued by a different CA than that of ${model.name}`,
      remedy: `kvadm cert renew ${name} --force --ca DIR, ${authority}; ${OWN_FILES}`,
    };
  if (metricOf(measures, "certificate_fits_address") === 0)
    return {
      evidence: isMissing
        ? "its certificate is damaged, or the file is not readable"
        : "its certificate is not valid for its address",
      remedy: `kvadm cert renew ${name}; ${OWN_FILES}`,
    };
  return undefined;
}

/** Compares only what both members report. */
function haveOneAuthority(one: Answered, other: Answered): boolean {
  return (["issuer_checksum", "authority_checksum"] as const).every((metric) => {
    const [own, theirs] = [one, other].map(({ status }) => metricOf(status.measures, metric));
    return own === undefined || theirs === undefined || own === theirs;
  });
}
