import * as raft from "@quorate/raft";
import { KvCluster } from "@quorate/test-kit/kv-cluster";
import * as kv from "../src/index.ts";
import { LeaseKeeper } from "../src/lease/lease-keeper.ts";
import { WatchHub } from "../src/watch/watch-hub.ts";
import type { WatchStream, WatchStreamOptions } from "../src/watch/watch-stream.ts";

/** Counts the open watch streams. */
class CountedHub extends WatchHub {
  streams = 0;

  override openStream(options: WatchStreamOptions = {}): WatchStream {
    const stream = super.openStream(options);
    const close = stream.close.bind(stream);
    this.streams++;
    stream.close = () => {
      this.streams--;
      close();
    };
    return stream;
  }
}

/** A cluster that counts its watch streams and keep-alive requests. */
export class RaftCluster extends KvCluster<
  kv.KvStateMachine,
  kv.KvClient,
  CountedHub,
  raft.WalStorage
> {
  readonly #counts: { keepAlives: number };

  constructor() {
    const counts = { keepAlives: 0 };
    class CountedKeeper extends LeaseKeeper {
      override keepAliveMany(...parameters: Parameters<LeaseKeeper["keepAliveMany"]>) {
        counts.keepAlives++;
        return super.keepAliveMany(...parameters);
      }
    }
    super({ kv: { ...kv, LeaseKeeper: CountedKeeper, WatchHub: CountedHub }, raft });
    this.#counts = counts;
  }

  /** The number of keep-alive requests that all nodes have received. */
  get keepAlives(): number {
    return this.#counts.keepAlives;
  }
}
