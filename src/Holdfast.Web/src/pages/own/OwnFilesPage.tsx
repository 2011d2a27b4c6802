import { TextInput } from "@mantine/core";
import type { ReactNode } from "react";
import { useNavigate } from "react-router";
import { Card } from "../../components/Card";
import layout from "../../components/layout.module.css";
import { Page } from "../../components/Page";
import { directoryAddress, fieldValue, momentOf } from "../../formatting/places";
import { Directory } from "../files/Directory";
import { PathLinks } from "../files/PathLinks";
import { OwnPlace } from "./OwnPlace";

/** The files of a limited account. */
export default function OwnFilesPage(): ReactNode {
  const navigate = useNavigate();
  return (
    <Page title="My files" lead="Open a file to see its earlier versions, or restore what you deleted.">
      <OwnPlace>
        {({ place, choice }) => (
          <Card isFull>
            <div className={layout.filters}>
              {choice}

              <TextInput
                type="datetime-local"
                step={1}
                label="As it was at"
                value={fieldValue(place.at)}
                onChange={({ currentTarget: { value } }) =>
                  void navigate(directoryAddress({ ...place, at: momentOf(value), snapshot: undefined }))
                }
              />
            </div>
            <div className={layout.filters}>
              <PathLinks place={place} />
            </div>
            <Directory place={place} />
          </Card>
        )}
      </OwnPlace>
    </Page>
  );
}
