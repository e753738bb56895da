using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Peers;

/// <summary>Limits the <see cref="PeerHistory"/>, and keeps it in the data directory.</summary>
internal sealed partial class PeerHistoryUpkeep(
    NodeContext node, PeerHistory history, Func<InvitedNodes> findInvited)
{
    public const string FileName = "peer-history";

    /// <summary>Absent peers that are remembered. Their file has about half a megabyte.</summary>
    private const int AbsentMax = 4096;

    /// <summary>The changes of this time share one write, however many peers connect.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>After a crash, the time of a last connection is at most this much early.</summary>
    private static readonly TimeSpan RenewalInterval = TimeSpan.FromMinutes(10);

    private readonly string? _path =
        node.Options.DataDirectory is { } directory ? Path.Combine(directory, FileName) : null;

    private string _saved = PeerHistoryFormat.Write([]);
    private long _savedChanges;
    private TimeSpan _renewal;
    private bool _hasLoggedLimit;

    /// <summary>Completes with the last write, after the node has begun to stop.</summary>
    public Task Ended { get; private set; } = Task.CompletedTask;

    /// <summary>Reads the file. The topics must have started, since they say who is invited.
    /// </summary>
    public void Start(NodeJobs jobs)
    {
        try
        {
            _saved = File.Exists(_path) ? File.ReadAllText(_path) : _saved;
            PeerHistoryFormat.Read(_saved).ToList().ForEach(history.Restore);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            NotRead(node.Logger, e.Message);
        }

        _renewal = node.Now.Elapsed + RenewalInterval;
        var job = Job.Every(
            Interval, "peer-history", "The node cannot save the names of absent peers", SaveIfDue);
        Ended = jobs.Start(job with { Finish = Job.Step(Save) }).Ended;
    }

    [LoggerMessage(760, LogLevel.Information,
        "More than {count} peers are away, so this node forgets the names of the oldest ones.")]
    private static partial void LimitReached(ILogger logger, int count);

    [LoggerMessage(761, LogLevel.Warning,
        "The names of absent peers are unknown until they connect again: {reason}")]
    private static partial void NotRead(ILogger logger, string reason);

    private void SaveIfDue()
    {
        var changes = history.Changes;
        if (changes != _savedChanges || node.Now.Elapsed >= _renewal)
        {
            Trim();
            Save();
            _savedChanges = changes;
            _renewal = node.Now.Elapsed + RenewalInterval;
        }
    }

    private void Trim()
    {
        if (history.Trim(AbsentMax, findInvited().Contains) && !_hasLoggedLimit)
        {
            _hasLoggedLimit = true;
            LimitReached(node.Logger, AbsentMax);
        }
    }

    private void Save()
    {
        if (_path is null)
        {
            return;
        }

        var text = PeerHistoryFormat.Write(history.At(node.Now.UnixMilliseconds));
        if (text != _saved)
        {
            PrivateFile.Write(_path, text, replaces: true);
            _saved = text;
        }
    }
}
