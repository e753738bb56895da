namespace Gossip.Actors.Features.TopicActors.Replay;

/// <summary>
/// Knows up to which position the instances of an application have handled a topic actor's messages
/// and stored their output. Each version of the actor has its own position, because it has skipped
/// the types that it could not read. Thread-safe.
/// </summary>
/// <param name="actor">The persistence id.</param>
/// <param name="stored">What the seat had when the actor was first attached.</param>
internal sealed class ApplicationProgress(string actor, List<ActorProgress> stored)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<long, ActorProgress> _saved = stored.ToDictionary(p => p.Version);
    private readonly Dictionary<long, ActorProgress> _known = stored.ToDictionary(p => p.Version);

    /// <summary>By rising position: the readable types that nobody has handled up to it.</summary>
    private (long Position, string[] Unread)[] _steps = [];
    private long _version;

    /// <summary>Notes the start of an instance that can read these types, or all if none.</summary>
    public void Begin(IReadOnlyCollection<string> types)
    {
        lock (_gate)
        {
            var text = string.Join('\n', types);
            _version = text.Length == 0 ? 0 : Bookmark.Fingerprint(text);
            _known.TryAdd(_version, new(actor, _version, text, 0));
            _known.TryAdd(ActorProgress.OfState, new(actor, ActorProgress.OfState, "", 0));
            List<(long, string[])> steps = [];
            string[] unread = [.. types];
            foreach (var version in _known.Values.Where(row => row.Version != ActorProgress.OfState)
                .OrderByDescending(version => version.Position))
            {
                unread = version.Types.Length == 0
                    ? []
                    : [.. unread.Except(version.Types.Split('\n'))];
                steps.Insert(0, (version.Position, unread));
            }

            // Of two versions with one position, the first step has the types that both lacked.
            _steps = [.. steps];
        }
    }

    /// <summary>
    /// Returns null if the entry at a position is new to the application. Otherwise returns the
    /// types whose messages it has skipped there, and can now read.
    /// </summary>
    public string[]? FindUnreadAt(long position)
    {
        lock (_gate)
        {
            return position <= _known[_version].Position
                ? []
                : _steps.FirstOrDefault(step => position <= step.Position).Unread;
        }
    }

    /// <summary>
    /// Whether the entry at a position has become a part of this seat's state before. Another
    /// seat's progress does not tell, because that seat may have given the entry up.
    /// </summary>
    public bool HasSucceededAt(long position)
    {
        lock (_gate)
        {
            return position <= _known[ActorProgress.OfState].Position;
        }
    }

    /// <summary>Call it when an entry is handled, and its output is stored.</summary>
    public void Advance(long position)
    {
        lock (_gate)
        {
            foreach (var version in (ReadOnlySpan<long>)[_version, ActorProgress.OfState])
            {
                if (position > _known[version].Position)
                {
                    _known[version] = _known[version] with { Position = position };
                }
            }
        }
    }

    public List<ActorProgress> FindUnsaved()
    {
        lock (_gate)
        {
            return [.. _known.Values.Where(now => now.Position > 0).Except(_saved.Values)];
        }
    }

    public void NoteSaved(ActorProgress progress)
    {
        lock (_gate)
        {
            _saved[progress.Version] = progress;
        }
    }
}
