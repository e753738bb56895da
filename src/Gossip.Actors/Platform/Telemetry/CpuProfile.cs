namespace Gossip.Actors.Platform.Telemetry;

/// <summary>A kind of work whose CPU time is measured separately.</summary>
internal enum Stage
{
    /// <summary>All other work: publish calls, TLS reading, the thread pool, timers.</summary>
    Other,

    /// <summary>Decoding frames into messages, with their ids.</summary>
    Decode,

    /// <summary>A topic's state machine: validation, payload hashes, order, acks.</summary>
    Topic,

    Sign,
    Verify,

    /// <summary>Writing to the store, on the writer's thread.</summary>
    Store,

    /// <summary>Reading from the store.</summary>
    Read,

    /// <summary>Encoding messages into frames.</summary>
    Encode,

    /// <summary>Writing to TLS and the socket.</summary>
    Send,

    /// <summary>All other state machines: version vectors, anti-entropy, peers.</summary>
    Ledger,

    /// <summary>A subscriber's own work.</summary>
    Deliver,
}

/// <summary>
/// Measures a node's CPU time by kind of work. Off, at the price of one test, until a benchmark
/// sets a clock that counts the CPU time of a thread. A stage counts its own time only: a nested
/// stage pauses it.
/// </summary>
internal static class CpuProfile
{
    private static readonly long[] Taken = new long[Enum.GetValues<Stage>().Length];

    [ThreadStatic]
    private static Stage _current;

    [ThreadStatic]
    private static long _since;

    /// <summary>
    /// Returns the nanoseconds of CPU that the calling thread has used; null: measuring is off.
    /// </summary>
    public static Func<long>? ThreadClock { get; set; }

    /// <summary>Nanoseconds of CPU per stage so far.</summary>
    public static IEnumerable<KeyValuePair<Stage, long>> All =>
        Enum.GetValues<Stage>().Select(s =>
            KeyValuePair.Create(s, Interlocked.Read(ref Taken[(int)s])));

    /// <summary>Measures a stage on this thread until disposed; do not await inside.</summary>
    public static Measured Measure(Stage stage) => ThreadClock is null ? default : new(stage);

    private static void Enter(Stage stage)
    {
        var now = ThreadClock!();
        if (_current != Stage.Other)
        {
            Interlocked.Add(ref Taken[(int)_current], now - _since);
        }

        (_current, _since) = (stage, now);
    }

    internal readonly ref struct Measured : IDisposable
    {
        private readonly bool _isOn;
        private readonly Stage _outer;

        public Measured(Stage stage)
        {
            (_isOn, _outer) = (true, _current);
            Enter(stage);
        }

        public void Dispose()
        {
            if (_isOn)
            {
                Enter(_outer);
            }
        }
    }
}
