namespace Gossip.NodeSimulation.SignalR;

/// <summary>One connection of a user to an instance, and all that has happened to it.</summary>
internal sealed class Connection(string id, string user, Instance instance, TimeSpan openedAt)
{
    public string Id => id;

    public string User => user;

    public Instance Instance => instance;

    public HubClient Client { get; } = new(id, user);

    public TimeSpan OpenedAt => openedAt;

    public TimeSpan? WelcomedAt { get; set; }

    public TimeSpan? ClosedAt { get; set; }

    public List<ConnectionCall> Calls { get; } = [];

    public List<(Broadcast Message, TimeSpan At)> Received { get; } = [];

    public bool IsOpenSince(TimeSpan time) =>
        WelcomedAt < time && ClosedAt is null && !Client.HasLeft;

    /// <summary>Whether it was certainly in a group throughout a period.</summary>
    public bool StayedIn(string group, TimeSpan from, TimeSpan until) =>
        FindCalls("join", group).Any(join => join.SucceededAt < from
            && FindCalls("leave", group).All(leave => leave.Precedes(join) || leave.At > until));

    /// <summary>Lists the joins that no removal had certainly undone by a time.</summary>
    public IEnumerable<ConnectionCall> FindJoins(string group, TimeSpan time) =>
        FindCalls("join", group).Where(join => !FindCalls("leave", group)
            .Any(leave => join.Precedes(leave) && leave.SucceededAt < time));

    public override string ToString() => id;

    private List<ConnectionCall> FindCalls(string verb, string group) =>
        Calls.FindAll(call => call.Step.Verb == verb && call.Step.Text("group") == group);
}
