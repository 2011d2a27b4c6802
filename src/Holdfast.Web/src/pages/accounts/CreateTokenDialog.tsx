import { Button, Code, CopyButton, Group, Modal, NativeSelect, Text, TextInput } from "@mantine/core";
import { IconCheck, IconCopy } from "@tabler/icons-react";
import { useState, type ReactNode } from "react";
import { holdfast } from "../../api/holdfast";
import type { Role, Token } from "../../api/model";
import { ConfirmDialog } from "../../components/ConfirmDialog";
import layout from "../../components/layout.module.css";
import { useAction } from "../../components/useAction";
import { RoleField } from "./RoleField";

const spans = [
  { value: "30", label: "30 days" },
  { value: "90", label: "90 days" },
  { value: "365", label: "1 year" },
  { value: "", label: "No expiry" },
];

/** Creates a token, and shows it once. */
export function CreateTokenDialog({ close }: { readonly close: () => void }): ReactNode {
  const [name, setName] = useState("");
  const [role, setRole] = useState<Role>("viewer");
  const [days, setDays] = useState("90");
  const act = useAction({ act: () => holdfast.tokens.add(name, role, endOf(days)), changes: ["tokens", "audit"] });
  if (act.data !== undefined) return <Shown made={act.data} close={close} />;
  return (
    <ConfirmDialog title="Create token" isOpen close={close} yes="Create" isBusy={act.isPending} isBlocked={name === ""} onYes={() => act.mutate()}>
      <div className={layout.stack}>
        <TextInput label="Name" description="The program that uses the token, such as a script." data-autofocus autoComplete="off" value={name} onChange={(event) => setName(event.currentTarget.value)} />
        <RoleField isOfToken value={role} onChange={setRole} />
        <NativeSelect label="Valid for" value={days} onChange={(event) => setDays(event.currentTarget.value)} data={spans} />
      </div>
    </ConfirmDialog>
  );
}

function endOf(days: string): string | undefined {
  return days === "" ? undefined : new Date(Date.now() + Number(days) * 86_400_000).toISOString();
}

function Shown({ made, close }: { readonly made: Token; readonly close: () => void }): ReactNode {
  return (
    <Modal opened onClose={close} title={`Token ${made.name}`} centered closeOnClickOutside={false} closeButtonProps={{ "aria-label": "Close" }}>
      <Text mb="sm">Copy the token now. It is shown only once.</Text>
      <Code block aria-label="Token">
        {made.token ?? ""}
      </Code>
      <Group justify="flex-end" mt="lg">
        <CopyButton value={made.token ?? ""}>
          {({ copied, copy }) => (
            <Button variant="default" leftSection={copied ? <IconCheck size={16} /> : <IconCopy size={16} />} onClick={copy}>
              {copied ? "Copied" : "Copy"}
            </Button>
          )}
        </CopyButton>
        <Button onClick={close}>Done</Button>
      </Group>
    </Modal>
  );
}
