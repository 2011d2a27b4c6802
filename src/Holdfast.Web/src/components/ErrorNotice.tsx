import { Button } from "@mantine/core";
import { IconAlertTriangle, IconFileUnknown, IconLock, IconPlugConnectedX, type Icon } from "@tabler/icons-react";
import type { ReactNode } from "react";
import { Problem, sentence, Unreachable } from "../api/problem";
import { parseMessage } from "../formatting/messages";
import { Message } from "./Message";
import { Notice } from "./Notice";

interface Props {
  readonly error: unknown;
  readonly again?: () => void;
}

/** An error in place of the content it affects. */
export function ErrorNotice({ error, again }: Props): ReactNode {
  const { icon, title, text } = words(error);
  return (
    <div role="alert">
      <Notice
        icon={icon}
        title={title}
        tone={error instanceof Problem && error.status < 500 ? "warn" : "bad"}
        action={
          again !== undefined && (
            <Button variant="default" onClick={again}>
              Try again
            </Button>
          )
        }
      >
        {error instanceof Problem && parseMessage(text).action !== undefined ? <Message text={text} /> : text}
      </Notice>
    </div>
  );
}

function words(error: unknown): { icon: Icon; title: string; text: string } {
  if (error instanceof Unreachable) return { icon: IconPlugConnectedX, title: "Holdfast is not responding", text: "The daemon may be starting or stopped. This page reconnects automatically." };
  if (error instanceof Problem && error.status === 403) return { icon: IconLock, title: "Access denied", text: error.detail || "Your role does not allow this. Ask an administrator for access." };
  if (error instanceof Problem && error.status === 404) return { icon: IconFileUnknown, title: "Not found", text: error.detail || "It may have been removed." };
  return { icon: IconAlertTriangle, title: "Could not load data", text: sentence(error) };
}
