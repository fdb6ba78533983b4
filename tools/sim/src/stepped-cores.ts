/** A message in flight. */
export interface Envelope<Message> {
  readonly from: string;
  readonly to: string;
  readonly message: Message;
}

/** The interface that the cores of all consensus algorithms share. */
interface Core<Message, Write, Proof> {
  receive(from: string, message: Message): void;
  tick(elapsedMs: number): void;
  persisted(proof: Proof): void;
  ready(): {
    readonly messages: readonly { readonly to: string; readonly message: Message }[];
    readonly write: Write | undefined;
  };
}

/**
 * The cores of a cluster without their drivers. The test controls when messages arrive and writes
 * complete. Each algorithm's subclass defines how nodes start and what their disks store.
 */
export abstract class SteppedCores<
  Message,
  Proof,
  Write extends { persisted(): Proof },
  Node extends Core<Message, Write, Proof>,
  Disk extends { pending: Write[] },
> {
  readonly cores = new Map<string, Node>();
  /** Each node's persisted state and pending writes. */
  readonly disks = new Map<string, Disk>();
  /** Messages on their way, in the order in which they were sent. */
  network: Envelope<Message>[] = [];
  /** Everything that was ever sent. */
  readonly sent: Envelope<Message>[] = [];
  /** Whether writes complete as soon as they are issued. */
  disksAreFast = true;
  /** Whether a message arrives at all. */
  delivers: (envelope: Envelope<Message>) => boolean = () => true;

  abstract get nodes(): readonly string[];

  /** Called when a write reaches the disk. */
  protected abstract store(id: string, write: Write): void;

  /** Handles a core's output other than its messages and its write, which are already queued. */
  protected carryOut(_id: string, _ready: ReturnType<Node["ready"]>): void {}

  core(id: string): Node {
    return this.cores.get(id)!;
  }

  disk(id: string): Disk {
    return this.disks.get(id)!;
  }

  /** Passes an input to a node's core, and processes the output. */
  act<T>(id: string, input: (core: Node) => T): T {
    const core = this.core(id);
    const result = input(core);
    const ready = core.ready() as ReturnType<Node["ready"]>;
    for (const { to, message } of ready.messages) {
      const envelope = { from: id, to, message };
      this.network.push(envelope);
      this.sent.push(envelope);
    }
    if (ready.write) this.disk(id).pending.push(ready.write);
    this.carryOut(id, ready);
    if (this.disksAreFast) this.completeWrites(id);
    return result;
  }

  /** Completes a node's oldest `count` pending writes. */
  completeWrites(id: string, count: number = Number.POSITIVE_INFINITY): void {
    const disk = this.disk(id);
    for (let done = 0; done < count && disk.pending.length > 0; done++) {
      const write = disk.pending.shift()!;
      this.store(id, write);
      this.act(id, (core) => core.persisted(write.persisted()));
    }
  }

  deliver(envelope: Envelope<Message>): void {
    if (!this.delivers(envelope)) return;
    this.act(envelope.to, (core) => core.receive(envelope.from, envelope.message));
  }

  /** Delivers the messages in flight, and any that they trigger, until none are left. */
  settle(): void {
    for (let next = this.network.shift(); next; next = this.network.shift()) this.deliver(next);
  }

  tick(id: string, ms: number): void {
    this.act(id, (core) => core.tick(ms));
  }

  /** Advances time on all nodes in steps, and delivers the messages after each step. */
  run(ms: number, stepMs: number = 10): void {
    for (let passed = 0; passed < ms; passed += stepMs) {
      for (const id of this.nodes) this.tick(id, stepMs);
      this.settle();
    }
  }
}

/** Cuts off nodes from the others, both ways. */
export function isolated(
  ...ids: string[]
): (way: { readonly from: string; readonly to: string }) => boolean {
  return ({ from, to }) => ids.includes(from) === ids.includes(to);
}
