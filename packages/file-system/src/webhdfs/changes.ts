import { type Attributes, namesOf, pathOf } from "../core/entries.ts";
import { DfsError, type DfsErrorCode, hasCode } from "../dfs-error.ts";
import type { Answer, Call, Operations } from "./call.ts";

const TRUE: Answer = { json: { boolean: true } };
const FALSE: Answer = { json: { boolean: false } };

/** The operations that change something, by their methods. */
export const CHANGES: Readonly<Record<"PUT" | "POST" | "DELETE", Operations>> = {
  PUT: {
    // Clients send the body only after a redirect.
    CREATE: async (call) => {
      const { fs, path, user: owner, mode = 0o644 } = call;
      const options = {
        owner,
        mode,
        copies: call.number("replication") ?? fs.layout.copies,
        blockBytes: call.number("blocksize") ?? fs.layout.blockBytes,
        overwrite: call.flag("overwrite") || /overwrite/i.test(call.text("createflag") ?? ""),
        makeFolders: call.flag("createparent", true),
      };
      if (!call.flag("data")) return { redirects: true };
      await fs.writeFile(path, call.body, options).catch((error: Error) => {
        throw hasCode(error, "is-a-folder")
          ? new DfsError("already-exists", `${path} already exists as a folder`)
          : error;
      });
      return { status: 201 };
    },
    MKDIRS: ({ fs, path, user: owner, mode = 0o755 }) =>
      unless(fs.makeFolder(path, { owner, mode })),
    RENAME: rename,
    SETREPLICATION: (call) =>
      unless(
        call.fs.setCopies(call.path, call.number("replication") ?? call.fs.layout.copies),
        "not-found",
        "is-a-folder",
      ),
    SETPERMISSION: (call) => set(call, { mode: call.mode ?? 0o755 }),
    SETOWNER: (call) => {
      const [owner, group] = [call.text("owner"), call.text("group")];
      if (!owner && !group)
        throw new DfsError("invalid-option", "neither an owner nor a group is given");
      return set(call, { ...(owner && { owner }), ...(group && { group }) });
    },
    SETTIMES: (call) => {
      const [modifiedAtMs, accessedAtMs] = [
        call.number("modificationtime") ?? -1,
        call.number("accesstime") ?? -1,
      ];
      return set(call, {
        ...(modifiedAtMs !== -1 && { modifiedAtMs }),
        ...(accessedAtMs !== -1 && { accessedAtMs }),
      });
    },
  },
  POST: {
    APPEND: async (call) => {
      const { fs, path, body } = call;
      await (call.flag("data") ? fs.append(path, body) : fs.open(path));
      return call.flag("data") ? {} : { redirects: true };
    },
    CONCAT: (call) =>
      call.fs.concat(call.path, call.text("sources")?.split(",") ?? []).then(() => ({})),
    TRUNCATE: (call) => unless(call.fs.truncate(call.path, call.number("newlength") ?? Number.NaN)),
  },
  DELETE: {
    DELETE: async (call) => {
      const isRoot = namesOf(call.path).length === 0;
      try {
        return (await call.fs.remove(call.path, { recursive: call.flag("recursive") }))
          ? TRUE
          : FALSE;
      } catch (error) {
        if (isRoot && hasCode(error, "invalid-path")) return FALSE;
        throw error;
      }
    },
  },
};

/** Without options it is Hadoop's older one: it moves into a folder that exists, and says no without a reason. */
async function rename(call: Call): Promise<Answer> {
  const { fs, path } = call;
  const [from, to] = [namesOf(path), namesOf(call.text("destination") ?? "")];
  const options = call.text("renameoptions");
  if (options !== undefined) {
    await fs.rename(path, pathOf(to), { replace: /overwrite/i.test(options) });
    return {};
  }
  const isInto = (await fs.status(pathOf(to)))?.kind === "folder";
  const renamed = fs.rename(path, pathOf(isInto ? [...to, ...from.slice(-1)] : to));
  return unless(renamed, "not-found", "already-exists", "invalid-path");
}

async function set({ fs, path }: Call, attributes: Partial<Attributes>): Promise<Answer> {
  await fs.setAttributes(path, attributes);
  return {};
}

/** True, unless it fails with one of these. */
function unless(done: Promise<void>, ...codes: readonly DfsErrorCode[]): Promise<Answer> {
  return done.then(
    () => TRUE,
    (error: unknown) => (hasCode(error, ...codes) ? FALSE : Promise.reject(error)),
  );
}
