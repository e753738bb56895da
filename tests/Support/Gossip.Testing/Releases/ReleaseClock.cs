using System.Diagnostics;

namespace Gossip.Tests.Releases;

/// <summary>
/// Starts years after the fixtures were written, whatever today's date is. The release writer
/// compiles this file, and uses the clock for what must still be recent when a test reads it.
/// </summary>
internal sealed class ReleaseClock(TimeSpan offset = default) : TimeProvider
{
    private static readonly DateTimeOffset Start = new(2040, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly Stopwatch _running = Stopwatch.StartNew();

    public override DateTimeOffset GetUtcNow() => Start + offset + _running.Elapsed;
}
