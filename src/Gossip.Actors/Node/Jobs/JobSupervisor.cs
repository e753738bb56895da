using Akka.Actor;
using Akka.Event;

namespace Gossip.Actors.Node.Jobs;

/// <summary>The parent of the jobs' actors, <c>/user/gossip/jobs</c>.</summary>
internal sealed class JobSupervisor : ReceiveActor
{
    private long _duplicates;

    public JobSupervisor() => Receive<Start>(
        start => Context.ActorOf(JobActor.PropsOf(start.Job), ChooseName(start.Job.Job)));

    protected override SupervisorStrategy SupervisorStrategy() => RestartStrategy.Always;

    /// <summary>Keeps the children, whose jobs would otherwise end without a report.</summary>
    protected override void PreRestart(Exception reason, object message)
    {
    }

    /// <summary>Returns <c>NAME[:TOPIC][:OWNER]</c>, with a number if that is taken.</summary>
    private string ChooseName(Job job)
    {
        string?[] parts = [job.Name, job.Topic, job.Owner];
        var name = string.Join(':', parts.OfType<string>().Select(Uri.EscapeDataString));
        return Context.Child(name).IsNobody() ? name : $"{name},{++_duplicates}";
    }

    public sealed record Start(RunningJob Job)
        : IDeadLetterSuppression, INoSerializationVerificationNeeded;
}
