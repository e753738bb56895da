using System.Text.Json;

namespace Gossip.Crash;

/// <summary>The promises that the trial checks.</summary>
internal enum SeatCheck
{
    /// <summary>Each group of its topic handles an acknowledged message.</summary>
    Delivery,

    /// <summary>The running instances keep their promises without waiting for a new one.</summary>
    Progress,

    /// <summary>Awaited publishes of a key are first handled in their order.</summary>
    Order,

    /// <summary>A message whose cancellation returned before it was due is not published.</summary>
    Cancellation,

    /// <summary>A delayed message is not handled before it is due.</summary>
    NeverEarly,

    /// <summary>A frozen instance does not delay the messages of another service.</summary>
    Lateness,

    /// <summary>A committed sale has exactly one invoice, and no other sale has one.</summary>
    Inbox,

    /// <summary>With the inbox, one run commits, and exactly its outputs arrive.</summary>
    InboxOutput,

    /// <summary>Without the inbox, each publish that has returned arrives.</summary>
    PlainOutput,

    /// <summary>A handler's timer fires if nothing has canceled or replaced it.</summary>
    TimerFires,

    /// <summary>A handler's timer that was canceled or replaced in time does not fire.</summary>
    TimerStops,

    /// <summary>That also holds if the last release has set it directly, and a handler of this
    /// build calls the publisher inside the inbox.</summary>
    TimerUpgrade,

    /// <summary>No occurrence of the recurring message is left out.</summary>
    Recurring,

    /// <summary>Awaited writes of a latest value end with the last, on every instance.</summary>
    LatestValue,

    /// <summary>A request gets its own reply, and is started at most once.</summary>
    Request,

    /// <summary>A broadcast reaches the client of another instance.</summary>
    Broadcast,

    /// <summary>A removal evicts the entry from the cache of another instance.</summary>
    Cache,

    /// <summary>An MQTT session with an acknowledged subscription is present at each connect.
    /// </summary>
    MqttSession,

    /// <summary>A session gets each acknowledged message for an acknowledged filter.</summary>
    MqttMessage,

    /// <summary>The will of a live device is not published.</summary>
    Will,

    /// <summary>The problem seat-unreachable appears only if links were blocked.</summary>
    Reachability,

    /// <summary>An instance that has lost its seat acknowledges nothing.</summary>
    Fencing,

    /// <summary>A frozen instance whose sessions are alive continues in its seat.</summary>
    FrozenSeat,

    /// <summary>An instance that is frozen inside a commit does not block the others.</summary>
    FrozenCommit,

    /// <summary>The database has a message once, and no seat has tables of its own.</summary>
    OneCopy,

    /// <summary>A message has the same position on all instances.</summary>
    OneOrder,

    /// <summary>The topic actor of a new instance handles no old message as a new one.</summary>
    OldMessage,

    /// <summary>Any instance erases a message for the whole database.</summary>
    Erasure,

    /// <summary>An instance starts, and it ends with the right exit code.</summary>
    Exit,

    /// <summary>Seats do not pile up.</summary>
    Seats,

    /// <summary>The services work again within a minute of a managed database's recovery.</summary>
    Recovery,

    /// <summary>The liveness and the readiness probe answer in time.</summary>
    Probe,

    /// <summary>A restore succeeds, and no instance writes to its partial schema.</summary>
    Restore,

    /// <summary>A service repeats the messages that it had handled since its restored dump.
    /// </summary>
    Rewind,

    /// <summary>A copy of a database exchanges no messages with the services, reports their
    /// refusal, and causes no problem there.</summary>
    Isolation,

    /// <summary>No instance has an unhandled exception.</summary>
    Exception,
}

/// <summary>Counts the verdicts of each check. Thread-safe.</summary>
internal sealed class SeatChecks(Action<string> note)
{
    private const int ExamplesMax = 3;

    private readonly Lock _gate = new();

    private readonly Dictionary<SeatCheck, SeatReport.Verdicts> _verdicts =
        Enum.GetValues<SeatCheck>().ToDictionary(check => check, _ => new SeatReport.Verdicts());

    public static string NameOf(SeatCheck check) =>
        JsonNamingPolicy.SnakeCaseLower.ConvertName($"{check}");

    public void Judge(SeatCheck check, bool isKept, string violation)
    {
        if (isKept)
        {
            Pass(check);
        }
        else
        {
            Fail(check, violation);
        }
    }

    /// <summary>Excuses a violation if PostgreSQL may have lost the commit behind the promise.
    /// </summary>
    public void JudgeUnlessLost(SeatCheck check, bool isKept, bool mayBeLost, string violation)
    {
        if (!isKept && mayBeLost)
        {
            Excuse(check);
        }
        else
        {
            Judge(check, isKept, violation);
        }
    }

    public void Pass(SeatCheck check) => Update(check, was => was with { Passed = was.Passed + 1 });

    /// <summary>Counts a case in which nothing was promised.</summary>
    public void Excuse(SeatCheck check) =>
        Update(check, was => was with { Excused = was.Excused + 1 });

    public void Fail(SeatCheck check, string violation) => Update(check, was =>
    {
        if (was.Failed >= ExamplesMax)
        {
            return was with { Failed = was.Failed + 1 };
        }

        note($"VIOLATION of {NameOf(check)}: {violation}");
        return was with { Failed = was.Failed + 1, Examples = [.. was.Examples ?? [], violation] };
    });

    public Dictionary<string, SeatReport.Verdicts> Copy()
    {
        lock (_gate)
        {
            return _verdicts.ToDictionary(each => NameOf(each.Key), each => each.Value);
        }
    }

    private void Update(SeatCheck check, Func<SeatReport.Verdicts, SeatReport.Verdicts> change)
    {
        lock (_gate)
        {
            _verdicts[check] = change(_verdicts[check]);
        }
    }
}
