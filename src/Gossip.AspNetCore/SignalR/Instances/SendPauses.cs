using System.Collections.Concurrent;
using Gossip.AspNetCore.SignalR.Messages;

namespace Gossip.AspNetCore.SignalR.Instances;

/// <summary>
/// Slows the callers that send to an audience whose clients have all fallen behind. It delays no
/// message, and no caller with another audience. Thread-safe.
/// </summary>
internal sealed class SendPauses(InstanceContext context)
{
    /// <summary>No client slows a sender below this rate. One that reads less is too slow.
    /// </summary>
    private const double BytesPerSecondMin = 1 << 20;

    private readonly ConcurrentDictionary<AudienceKey, TimeSpan> _pausedUntil = new();

    /// <summary>Gives the clients the time to read so many bytes.</summary>
    public void Add(AudienceKey audience, int bytes)
    {
        var now = context.Now;
        var pause = TimeSpan.FromSeconds(bytes / BytesPerSecondMin);
        _pausedUntil.AddOrUpdate(
            audience, now + pause, (_, until) => (until > now ? until : now) + pause);
    }

    public Task WaitAsync(AudienceKey audience, CancellationToken stop) =>
        _pausedUntil.TryGetValue(audience, out var until)
            && until - context.Now is { Ticks: > 0 } remaining
            ? Task.Delay(remaining, context.Time, stop)
            : Task.CompletedTask;

    public void RemoveEnded()
    {
        foreach (var pause in _pausedUntil.Where(pause => pause.Value <= context.Now))
        {
            _pausedUntil.TryRemove(pause);
        }
    }
}
