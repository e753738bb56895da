using Gossip.Actors;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.NodeSimulation.Requests;

/// <summary>
/// Requests from all members to slow and failing responders. The setting "responders" limits these
/// to the first members, and "concurrency" makes requests wait for each other. With "service",
/// a hosted service takes that many seconds to start and to stop, and sends a request meanwhile.
/// With "selective", a responder accepts no other subject than the name of its member.
/// </summary>
internal sealed class RequestsFeature : Feature
{
    private const string Topic = "questions";

    private static readonly Situation AnsweredElsewhere =
        new("requests: another node answered during a fault");

    private static readonly Situation ExpiredUnstarted =
        new("requests: a request timed out before it was started");

    private static readonly Situation ResponderLeft =
        new("requests: a responder's node went down during a request");

    private readonly Dictionary<Instance, SentRequest> _probes = [];

    public RequestsFeature() => Checks = new(this);

    public override string Name => "requests";

    public RequestChecks Checks { get; }

    public List<SentRequest> Requests { get; } = [];

    public int Concurrency => Settings.Has("concurrency")
        ? Settings.Number("concurrency")
        : new ResponderOptions().MaxConcurrency;

    private bool IsSelective => Settings.Has("selective");

    public bool HasResponder(Machine machine) => !Settings.Has("responders")
        || World.Machines.IndexOf(machine.Original) < Settings.Number("responders");

    public bool MayAnswer(Machine machine, SentRequest request) =>
        HasResponder(machine) && (!IsSelective || Accepts(machine, request.Subject));

    public override string PlanSettings(Dice dice) =>
        $"{dice.Pick("", "responders=1", "responders=2")} {dice.Pick("", "concurrency=1")} "
        + $"{dice.Pick("", "", "service=1")} {dice.Pick("", "selective")}";

    public override void Plan(Planner plan)
    {
        var dice = plan.Dice;
        foreach (var (at, node) in plan.PickCalls(20, 50))
        {
            var takes = plan.Maybe(0.4, $"takes={dice.Pick(0.1, 1, 2, 4, 12)}");
            var timeout = plan.Maybe(0.4, $"timeout={dice.Pick(1, 3, 30)}");
            var error = plan.Maybe(
                0.2, $"error={dice.Pick("refused", GossipErrorCodes.ResponderFailed)}");
            var subject = plan.Maybe(0.25, $"subject={plan.PickMember()}");
            var habit = plan.Maybe(0.25, dice.Pick("wait=1", "wait=5", "cancel=0.5"));
            plan.Add(at, $"ask at={node} {takes} {timeout} {error} {subject} {habit}");
        }

        // Requests are running, waiting and under way when a fault begins.
        foreach (var fault in plan.Faults)
        {
            foreach (var lead in new[] { 0.9, 0.6, 0.3, 0.1, 0.001 })
            {
                var terms = $"takes={dice.Pick(0.1, 1, 2)} timeout={dice.Pick(3, 30)}";
                var at = Math.Max(1, fault.At.TotalSeconds - lead);
                plan.Add(at, $"ask at={plan.PickMember()} {terms}");
            }
        }
    }

    public override void AddServices(Instance instance, IServiceCollection services)
    {
        if (HasResponder(instance.Machine))
        {
            var resource = new ResponderResource(
                instance, Settings.Duration("service"), () => AskFromServiceAsync(instance));
            services.AddHostedService(_ => resource);
            services.AddSingleton(new PlannedResponder(this, instance, resource));
        }
    }

    public override void AddToNode(Instance instance, GossipBuilder gossip)
    {
        if (HasResponder(instance.Machine))
        {
            gossip.WithResponder<PlannedResponder, string, string>(Topic, new()
            {
                MaxConcurrency = Concurrency,
                AcceptsSubject = IsSelective ? subject => Accepts(instance.Machine, subject) : null,
            });
        }
    }

    public override void Execute(Command step) => StartAt(step, step.Verb switch
    {
        "ask" => instance => AskAsync(instance, step),
        _ => throw step.Unknown(),
    });

    public override async Task AuditAsync(Instance instance) =>
        _probes[instance] = await AskAsync(instance, Command.Parse("ask"));

    public override IEnumerable<Finding> FindUnmet()
    {
        var open =
            from request in Requests
            where request is { Result: null, Caller.IsServing: true }
            select Describe("never-ended", $"The {request} has no result.");
        var failed =
            from probe in _probes.Values
            where probe is { Result: not SentRequest.Replied, Caller.IsServing: true }
            select Describe("stalled", $"After all faults, {probe} ends with {probe.Result}.");
        return open.Concat(failed);
    }

    public override bool ExpectsWarning(string name, string text) =>
        text.Contains(PlannedResponder.FailureText, StringComparison.Ordinal);

    private static bool Accepts(Machine machine, string? subject) =>
        subject is null || subject == machine.Original.Name;

    /// <summary>Returns the code of the result, and the reply or the message of the error.
    /// </summary>
    private static async Task<(string Code, string Answer)> CallAsync(SentRequest request)
    {
        var requester = request.Caller.Services.GetRequiredService<IGossipRequester>();
        var options = new GossipRequestOptions
        {
            Timeout = request.Timeout,
            ResponderWait = request.ResponderWait,
            Subject = request.Subject,
            Headers = new Dictionary<string, string> { [RequestChecks.Header] = request.Text },
        };
        using var patience = new CancellationTokenSource(
            request.Patience ?? Timeout.InfiniteTimeSpan, request.Caller.Process.Clock);
        try
        {
            var reply = await requester.RequestAsync<string, string>(
                Topic, request.Text, options, patience.Token);
            return (SentRequest.Replied, reply);
        }
        catch (GossipException e)
        {
            return (e.Code, e.Message);
        }
        catch (OperationCanceledException e) when (patience.IsCancellationRequested)
        {
            return (SentRequest.Canceled, e.Message);
        }
        catch (OperationCanceledException e) when (e.InnerException is GossipException cause
            && request.Caller.Node?.Seats?.Lost.IsCompleted == true)
        {
            // A node that has lost its seat stops before the application's services.
            return (cause.Code, cause.Message);
        }
    }

    private async Task<SentRequest> AskAsync(Instance instance, Command step)
    {
        var request = new SentRequest(Requests.Count + 1, step, instance, World.Now);
        Requests.Add(request);
        instance.Note($"sends {request.Text}");
        (request.Result, var answer) = await CallAsync(request);
        instance.Note($"{request.Text}: {request.Result}");
        Checks.CheckResult(request, answer);
        CountSituations(request);
        return request;
    }

    private async Task AskFromServiceAsync(Instance instance)
    {
        var request = await AskAsync(instance, Command.Parse("ask"));
        if (request.Result == GossipErrorCodes.NoResponder && !instance.HasLostSeat
            && !World.Accidents.Include(RequestChecks.Freeze, instance.Machine, request.SentAt))
        {
            Fail("own-request-refused", $"The responder of {instance} has not taken {request}.");
        }
    }

    private void CountSituations(SentRequest request)
    {
        var isRemote = request.Result == SentRequest.Replied && request.Responder != request.Caller;
        World.Ledger.Count(AnsweredElsewhere, isRemote && World.Accidents.IsAnyActive);
        World.Ledger.Count(ResponderLeft, request.Responder is { IsServing: false });
        World.Ledger.Count(
            ExpiredUnstarted,
            request is { Result: GossipErrorCodes.RequestTimeout, Responder: null });
    }
}
