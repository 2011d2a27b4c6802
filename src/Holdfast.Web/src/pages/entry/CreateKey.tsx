import { Button } from "@mantine/core";
import { IconKey } from "@tabler/icons-react";
import { useMutation } from "@tanstack/react-query";
import { useState, type ReactNode } from "react";
import { holdfast } from "../../api/holdfast";
import { ConfirmDialog } from "../../components/ConfirmDialog";
import { useToast } from "../../components/toast";
import { RecoverySheet } from "../../configuration/RecoverySheet";
import { textOf } from "../../configuration/schema";
import { isTypedSecret } from "../../configuration/secrets";
import { entryOf } from "./entryText";
import type { EntryDraft } from "./useEntryDraft";

/** Gives a store a new key, once its recovery sheet was kept. */
export function CreateKey({ draft: { entry, change } }: { readonly draft: EntryDraft }): ReactNode {
  const [isKept, setKept] = useState(false);
  const { kind, ...others } = entry;
  // References to files of this machine are of no use on another one.
  const fields = Object.fromEntries(
    Object.entries(others).flatMap(([key, value]) =>
      typeof value === "number" || isTypedSecret(value) ? [[key, String(value)]] : [],
    ),
  );
  const create = useMutation({
    mutationFn: () => holdfast.settings.saveKey({ store: { kind: textOf(kind), fields } }),
    onMutate: () => setKept(false),
    onError: useToast().problem,
  });
  const key = create.data;
  return (
    <div>
      <Button
        variant="default"
        leftSection={<IconKey size={17} />}
        loading={create.isPending}
        onClick={() => create.mutate()}
      >
        Encrypt with a new key
      </Button>
      {key?.sheet !== undefined && (
        <ConfirmDialog
          title="Encrypt with a new key"
          isOpen
          size="lg"
          close={create.reset}
          yes="Use this key"
          isBlocked={!isKept}
          onYes={() =>
            change((current) => ({ ...current, encrypt: { ...entryOf(current.encrypt), key: key.reference } }))
          }
        >
          <p>Only a store without copies can be encrypted.</p>
          <RecoverySheet sheet={key.sheet} onCheck={setKept} />
        </ConfirmDialog>
      )}
    </div>
  );
}
