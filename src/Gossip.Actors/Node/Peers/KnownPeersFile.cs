using System.Collections.Immutable;

namespace Gossip.Actors.Node.Peers;

/// <summary>
/// Signed addresses of peers, kept in the data directory: a restarted node finds the others, also
/// when its bootstrap addresses are dead.
/// </summary>
/// <param name="dataDirectory">Null: they are lost when the node stops.</param>
internal sealed class KnownPeersFile(string? dataDirectory)
{
    public const string Name = "peers";

    private readonly string? _path =
        dataDirectory is null ? null : Path.Combine(dataDirectory, Name);

    private volatile Task _saved = Task.CompletedTask;

    /// <summary>Completes when all saves that have begun have ended.</summary>
    public Task Saved => _saved;

    /// <summary>Reads the addresses; none when the file is missing or cannot be read.</summary>
    public ImmutableArray<PeerRecord> Load()
    {
        try
        {
            return File.Exists(_path)
                ? [.. File.ReadLines(_path).Select(PeerRecord.OfLine).OfType<PeerRecord>()]
                : [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <summary>
    /// Replaces the addresses after earlier saves have ended. It does so on another thread, because
    /// it waits for the disk. Only one thread at a time may call this method.
    /// </summary>
    public Task SaveAsync(ImmutableArray<PeerRecord> peers) =>
        _saved = _saved.ContinueWith(_ => Save(peers), TaskScheduler.Default);

    private void Save(ImmutableArray<PeerRecord> peers)
    {
        try
        {
            if (_path is not null)
            {
                PrivateFile.Write(
                    _path, string.Join('\n', peers.Select(p => p.ToLine())), replaces: true);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The store reports a full disk. Without this file the node asks its peers again.
        }
    }
}
