import { queryOptions, useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { applied, proposalApplied } from "../api/applied";
import { connection } from "../api/connection";
import { holdfast } from "../api/holdfast";
import type { SettingsAnswer, SettingsText } from "../api/model";
import { Problem } from "../api/problem";
import { useToast } from "../components/toast";

const fileKey = ["settings", "text"];

const proposalCheck = 5000;

/** The configuration file. It is read again whenever a change was saved, and until a proposal was applied. */
export function useConfigurationFile(isWanted = true) {
  return useQuery({
    queryKey: fileKey,
    queryFn: ({ signal }) => holdfast.settings.text(signal),
    staleTime: Infinity,
    refetchInterval: ({ state }) => (state.data?.proposal === undefined ? false : proposalCheck),
    enabled: isWanted,
  });
}

/** The JSON Schema of the configuration; it changes only with the program. */
export function useSchema() {
  return useQuery({ queryKey: ["schema"], queryFn: ({ signal }) => holdfast.settings.schema(signal), staleTime: Infinity });
}

/** Whether the proposal can still be applied: it was made from the present content of the file. */
export function isCurrent({ proposal, digest }: SettingsText): boolean {
  return proposal?.was_digest === digest;
}

/** The text that changes start from: a proposal that waits to be applied holds the changes before them. */
export function latestText(file: SettingsText): string {
  return isCurrent(file) ? (file.proposal?.text ?? file.text) : file.text;
}

/** Errors and warnings in a text. */
export function useVerdict(text: string) {
  return useQuery({ ...verdictOf(text), placeholderData: (before) => before });
}

function verdictOf(text: string) {
  return queryOptions({ queryKey: ["settings", "verdict", text], queryFn: ({ signal }) => holdfast.settings.validate(text, signal), staleTime: Infinity, gcTime: 60_000 });
}

/** When a saved configuration takes effect, as a sentence. */
export function effectText({ applied, takes_effect: when }: SettingsAnswer): string {
  if (applied === "now") return "Saved. The change is in effect.";
  if (applied === "proposal") return "Saved as a proposal. It takes effect when it is applied on the machine.";
  return `Saved. It takes effect ${when ?? "later"}.`;
}

interface Change {
  readonly text: string;
  readonly digest: string;
}

interface Outcome {
  readonly saved: (answer: SettingsAnswer) => void;
  /** Someone else changed the file in the meantime. */
  readonly outdated?: () => void;
}

/** Saves a configuration if it is valid, says when it takes effect, and refreshes everything that shows it. */
export function useSaveConfiguration({ saved, outdated }: Outcome) {
  const client = useQueryClient();
  const toast = useToast();
  return useMutation({
    mutationFn: async ({ text, digest }: Change) => {
      const verdict = await client.query(verdictOf(text));
      if (!verdict.is_valid) return verdict;
      const answer = await holdfast.settings.save(text, digest);
      if (answer.applied !== "soon") return answer;
      return { ...answer, applied: (await connection.throughRestart(proposalApplied)) ? "now" : "proposal" };
    },
    onSuccess: async (answer) => {
      if (!answer.is_valid) return;
      // Everything is asked again from the daemon as it is then.
      const trouble = answer.applied === "now" ? await connection.throughRestart(applied) : undefined;
      if (trouble === undefined) toast.done(effectText(answer));
      else toast.problem(new Error(trouble));
      // Pages that are opened next must not show what was there before.
      client.removeQueries({ type: "inactive" });
      await client.invalidateQueries({ predicate: ({ queryKey }) => queryKey[1] !== "verdict" });
      saved(answer);
    },
    onError: (error) => {
      // Only changes of programs are valid and refused.
      toast.problem(error instanceof Problem && error.status === 422 ? new Error("Not saved: programs can be changed only in the configuration file on the machine.") : error);
      if (error instanceof Problem && error.status === 409) outdated?.();
    },
  });
}
