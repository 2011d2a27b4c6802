import type { ReactNode } from "react";
import { Link } from "react-router";
import type { Finding } from "../../api/model";
import { StateBadge } from "../../components/Badge";
import { Card } from "../../components/Card";
import { FindingSubject } from "../../components/FindingSubject";
import layout from "../../components/layout.module.css";
import css from "./FindingsCard.module.css";

const most = 5;

/** Open findings, most severe first. */
export function FindingsCard({ findings }: { readonly findings: readonly Finding[] }): ReactNode {
  const shown = findings.slice(0, most);
  return (
    <Card
      title="Open findings"
      beside={
        <Link className={layout.link} to="/findings">
          All findings
        </Link>
      }
    >
      <ul className={css.findings}>
        {shown.map((finding) => (
          <li key={`${finding.job} ${finding.code} ${finding.store ?? ""} ${finding.path}`}>
            <StateBadge state={finding.severity} />
            <div>
              <FindingSubject finding={finding} /> {finding.message}
              <span className={`${layout.faint ?? ""} ${layout.small ?? ""}`}> · {finding.job}</span>
            </div>
          </li>
        ))}
      </ul>
    </Card>
  );
}
