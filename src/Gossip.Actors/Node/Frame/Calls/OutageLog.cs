using System.Data.Common;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Frame.Calls;

/// <summary>
/// Logs the beginning and the end of an outage, and a few reminders, for all parts of the node that
/// fail because of it. Thread-safe.
/// </summary>
internal sealed partial class OutageLog(ILogger logger, TimeProvider time)
{
    /// <summary>A server that is full or read-only lets some attempts succeed.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan FirstReminder = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ReminderGapMax = TimeSpan.FromHours(1);

    private readonly Lock _gate = new();
    private volatile bool _isActive;
    private long _began;
    private long _lastSeen;
    private TimeSpan _remindAfter;

    public bool IsActive => _isActive;

    /// <summary>Whether a database server cannot serve at the moment.</summary>
    public static bool IsCause(Exception? error) => error switch
    {
        null or StoreException { IsPermanent: true } => false,
        StoreException { IsTransient: true } => true,

        // Class 40 has deadlocks and serialization failures, which concern one transaction.
        DbException { IsTransient: true, SqlState: not ['4', '0', ..] } => true,
        _ => IsCause(error.InnerException),
    };

    /// <summary>Returns false if the error has another cause, so that the caller logs it.</summary>
    public bool TryNote(Exception error)
    {
        var isCause = IsCause(error);
        if (isCause)
        {
            Note(error.Message);
        }

        return isCause;
    }

    /// <summary>Notes that something fails now because of an outage.</summary>
    public void Note(string reason)
    {
        lock (_gate)
        {
            _lastSeen = time.GetTimestamp();
            if (!_isActive)
            {
                (_isActive, _began, _remindAfter) = (true, _lastSeen, FirstReminder);
                OutageBegan(logger, reason);
            }
            else if (time.GetElapsedTime(_began) is var age && age >= _remindAfter)
            {
                _remindAfter = age + (age * 4 < ReminderGapMax ? age * 4 : ReminderGapMax);
                OutageContinues(logger, (long)age.TotalMinutes, reason);
            }
        }
    }

    /// <summary>Is called at intervals, with a failure that still lasts or with null.</summary>
    public void Review(string? reason)
    {
        lock (_gate)
        {
            if (reason is not null)
            {
                Note(reason);
            }
            else if (_isActive && time.GetElapsedTime(_lastSeen) >= QuietTime)
            {
                _isActive = false;
                OutageEnded(logger, (long)time.GetElapsedTime(_began, _lastSeen).TotalSeconds + 1);
            }
        }
    }

    [LoggerMessage(1103, LogLevel.Warning,
        "A storage outage has begun. The node keeps trying, and logs only reminders until it ends. "
        + "{reason}")]
    private static partial void OutageBegan(ILogger logger, string reason);

    [LoggerMessage(1104, LogLevel.Warning,
        "The storage outage has lasted for {minutes} minute(s). {reason}")]
    private static partial void OutageContinues(ILogger logger, long minutes, string reason);

    [LoggerMessage(1105, LogLevel.Information,
        "The storage outage has ended after about {seconds} second(s).")]
    private static partial void OutageEnded(ILogger logger, long seconds);
}
