using Gossip.Actors;

namespace Gossip.NodeSimulation.Requests;

/// <summary>Judges each start of a handler and each result by the manual.</summary>
internal sealed class RequestChecks(RequestsFeature feature)
{
    public const FaultKinds Freeze = FaultKinds.Pause | FaultKinds.Suspend;
    public const string Header = "question";

    private static readonly TimeSpan TimerTolerance = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan TravelTime = TimeSpan.FromSeconds(0.7);
    private static readonly TimeSpan ShutdownGrace = TimeSpan.FromSeconds(2.5);

    /// <summary>A deadline is stated on a reading of the responder's clock that can be this old.
    /// </summary>
    private static readonly TimeSpan ReadingAgeMax = TimeSpan.FromSeconds(3);

    private TimeSpan Now => feature.World.Now;

    private Accidents Accidents => feature.World.Accidents;

    public void CheckStart(SentRequest request, Instance responder)
    {
        if (request.Responder is { } first)
        {
            feature.Fail("started-twice", $"{first} and {responder} have started {request}.");
        }

        // The timeout of a caller does not count the time for which its machine sleeps.
        var isLate = request.Result
                is not (null or GossipErrorCodes.Stopped or SentRequest.Canceled)
            || (Now > request.Deadline && !Affects(FaultKinds.Suspend, request.Caller, request));
        var haveBothClocksFailed = Affects(FaultKinds.Suspend, responder, request)
            && Affects(FaultKinds.Clock, responder, request);
        if (isLate && !haveBothClocksFailed)
        {
            feature.Fail("started-late", $"{responder} has started {request} after its end.");
        }
    }

    public void CheckContent(SentRequest request, Instance responder, Message<string> message)
    {
        if (!feature.MayAnswer(responder.Machine, request) || message.Subject != request.Subject
            || message.Headers.GetValueOrDefault(Header) != request.Text)
        {
            feature.Fail("wrong-request", $"{responder} got {request} with other terms.");
        }

        var left = message.ExpiresAt - responder.Process.Clock.GetUtcNow();

        // A node that doubts its clock warns that its deadlines may be too late.
        if (IsCalm(request) && responder is not { IsServing: true, Node.Clock.IsInDoubt: true }
            && !((Now + left - request.Deadline)?.Duration() < TravelTime))
        {
            feature.Fail("wrong-deadline", $"{responder} is given {left} for {request}.");
        }
    }

    /// <summary>Only the deadline and a shutdown cancel a handler, and its caller cannot.</summary>
    public void CheckCancellation(SentRequest request, Instance responder)
    {
        if (Now + TravelTime < request.Deadline && IsCalm(request))
        {
            feature.Fail("canceled-early", $"{responder} has canceled {request} too early.");
        }
    }

    public void CheckFinish(SentRequest request, Instance responder)
    {
        if (IsOverdue(request) && !Affects(Freeze, responder, request))
        {
            feature.Fail("not-canceled", $"{responder} has run {request} beyond its deadline.");
        }
    }

    /// <summary>An application that starts or stops answers only its own requests.</summary>
    public void CheckResource(SentRequest request, Instance responder, ResponderResource resource)
    {
        if (!resource.IsOpen && request.Caller != responder && !Affects(Freeze, responder, request))
        {
            feature.Fail("without-service", $"{responder} runs {request} without its service.");
        }
    }

    /// <summary>The answer is the reply, or the message of the error.</summary>
    public void CheckResult(SentRequest request, string answer)
    {
        var text = $"The {request} has ended with {request.Result}: {answer}";
        if (!IsTruthful(request, answer))
        {
            feature.Fail("wrong-result", text);
        }

        if (IsOverdue(request))
        {
            feature.Fail("ended-late", text);
        }

        if (request.Result != request.PlannedResult && request.Result != SentRequest.Canceled
            && HasEnoughTime(request) && (!IsDisturbed(request) || CanAvoidFault(request)))
        {
            feature.Fail("failed-without-cause", text);
        }

        if (!HasTakenItsTime(request))
        {
            feature.Fail("wrong-duration", $"{text} It took {Now - request.SentAt}.");
        }
    }

    private bool HasTakenItsTime(SentRequest request)
    {
        var taken = Now - request.SentAt;
        var search = new[] { request.ResponderWait, request.Timeout }.Min();
        var hasPeers = feature.World.Story.Members.Count > 1 && request.SentAt > ReadingAgeMax;
        return request.Result switch
        {
            GossipErrorCodes.NoResponder => taken + TimerTolerance >= search
                && (taken < search + TravelTime || !hasPeers || !IsCalm(request)),
            GossipErrorCodes.RequestTimeout =>
                taken + TravelTime >= request.Timeout || !IsCalm(request),
            _ => !(taken > request.Patience + TravelTime) || !IsCalm(request),
        };
    }

    /// <summary>
    /// Whether the only fault keeps one machine away from all others, and has lasted long enough
    /// for the caller to choose a responder on its own side.
    /// </summary>
    private bool CanAvoidFault(SentRequest request)
    {
        const FaultKinds absence = Freeze | FaultKinds.Kill | FaultKinds.Stop;
        if (Accidents.All is not [{ Until: null, Machines: [var away, ..] } fault]
            || fault.From < ReadingAgeMax
            || request.SentAt < fault.From + ReadingAgeMax + TravelTime)
        {
            return false;
        }

        var isApart = absence.HasFlag(fault.Kind) ? request.Caller.Machine != away
            : fault.Kind == FaultKinds.Partition && feature.World.Machines.All(fault.Involves);
        return isApart && feature.Machines.Any(machine => feature.MayAnswer(machine, request)
            && !WasStarting(machine, request)
            && (machine == away) == (request.Caller.Machine == away));
    }

    private bool IsCalm(SentRequest request) =>
        !Accidents.Disturb(FaultKinds.Any, request.SentAt, Now);

    private bool IsTruthful(SentRequest request, string answer) => request.Result switch
    {
        GossipErrorCodes.RequestTimeout or SentRequest.Canceled => true,
        GossipErrorCodes.NoResponder or GossipErrorCodes.ResponderBusy => request.Responder is null,
        GossipErrorCodes.ResponderStopped => request.Responder is not { IsServing: true },
        GossipErrorCodes.Stopped => !request.Caller.IsServing,
        GossipErrorCodes.ResponderFailed => request.Result == request.PlannedResult
            && answer.Contains(PlannedResponder.FailureText, StringComparison.Ordinal),
        var code when code == request.PlannedResult => answer == request.Reply,

        // The first call joins the topic, which needs the disk.
        _ => request.Responder is null
            && Accidents.Disturb(FaultKinds.Hindrance, request.SentAt, Now, request.Caller.Machine),
    };

    private bool IsOverdue(SentRequest request) =>
        Now > request.Deadline + TimerTolerance && !Affects(Freeze, request.Caller, request);

    /// <summary>At worst, a request waits for all others that are open at the same time.</summary>
    private bool HasEnoughTime(SentRequest request)
    {
        var open = feature.Requests.FindAll(other => other.Deadline >= request.SentAt);
        var work = open.Count > feature.Concurrency
            ? open.Sum(other => other.HandlingTime.TotalSeconds).Seconds()
            : request.HandlingTime;
        return work + TravelTime < request.Timeout;
    }

    /// <summary>A wrong clock does no harm, and a deployment spares short requests.</summary>
    private bool IsDisturbed(SentRequest request)
    {
        var hasClockJumped = Accidents.All.Any(accident => accident.Kind == FaultKinds.Clock
            && (accident.Until ?? accident.From) >= request.SentAt - ReadingAgeMax);
        return hasClockJumped
            || Accidents.Disturb(~(FaultKinds.Clock | FaultKinds.Stop), request.SentAt, Now)
            || WasStopped(request.Caller.Machine)
            || feature.Machines.Where(each => feature.MayAnswer(each, request))
                .All(each => WasStopped(each) || WasStarting(each, request))
            || (request.HandlingTime >= ShutdownGrace && request.Responder is { IsServing: false });

        bool WasStopped(Machine machine) =>
            Accidents.Disturb(FaultKinds.Stop, request.SentAt, Now, machine);
    }

    /// <summary>An application that starts answers only its own requests.</summary>
    private static bool WasStarting(Machine machine, SentRequest request) =>
        machine.Instance is { } instance && instance != request.Caller
        && !(instance.StartedAt + TravelTime < request.SentAt);

    private bool Affects(FaultKinds kinds, Instance instance, SentRequest request) =>
        Accidents.Include(kinds, instance.Machine, request.SentAt);
}
