namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// Tells a worker when its records would survive the end of its process: the store has them, and
/// so does another member, because the worker may come back with an empty disk.
/// </summary>
/// <param name="group">The group.</param>
/// <param name="patience">How long to wait for a member that is connected but silent.</param>
internal sealed class WriteAhead(GroupId group, TimeSpan patience)
{
    private readonly Queue<(long Version, TimeSpan Deadline)> _statuses = [];
    private long _storedVersion;

    /// <summary>Whether the next status is awaited.</summary>
    public bool IsRequested { get; private set; }

    /// <summary>The highest number from <see cref="Request"/> whose records are safe.</summary>
    public long Confirmed { get; private set; }

    /// <summary>Asks that the records as they are now be made safe.</summary>
    public long Request()
    {
        IsRequested = true;
        return Confirmed + _statuses.Count + 1;
    }

    /// <summary>Called after each status, whose state has then been given to the store.</summary>
    public void NoteSent(long version, TimeSpan now, Outbox outbox)
    {
        if (IsRequested)
        {
            IsRequested = false;
            _statuses.Enqueue((version, now + patience));
            outbox.Add(new GroupEffect.Flush(group, version));
        }
    }

    public void NoteFlushed(long version) => _storedVersion = Math.Max(_storedVersion, version);

    /// <summary>Confirms what has become safe. Returns when it should be called again.</summary>
    public TimeSpan Confirm(StatusExchange others, TimeSpan now)
    {
        while (_statuses.TryPeek(out var status) && status.Version <= _storedVersion)
        {
            if (now < status.Deadline && !others.HasAnySeen(status.Version))
            {
                return status.Deadline;
            }

            _statuses.Dequeue();
            Confirmed++;
        }

        return TimeSpan.MaxValue;
    }
}
