using Akka.Actor;
using Akka.Event;

namespace Gossip.Actors.Node.Jobs;

/// <summary>
/// Owns the task of a job, whose data does not pass through the mailbox. If an attempt fails, the
/// actor fails, and the restarted actor makes the next attempt. Stopping the actor ends the job.
/// </summary>
internal sealed class JobActor(RunningJob job) : UntypedActor
{
    public static Props PropsOf(RunningJob job) => ActorProps.Of<JobActor>(() => new(job));

    protected override void PreStart()
    {
        var self = Self;
        job.AttachTo(self);

        // A job must not inherit a trace or message ids, whichever dispatcher runs this actor.
        using (ExecutionContext.SuppressFlow())
        {
            _ = Task.Run(() => AttemptAsync(self));
        }
    }

    protected override void OnReceive(object message)
    {
        if (message is Failed(var fault))
        {
            throw fault;
        }

        Unhandled(message);
    }

    /// <summary>Does not call <see cref="PostStop"/>, because the job outlives a restart.</summary>
    protected override void PreRestart(Exception reason, object message)
    {
    }

    protected override void PostStop() => job.Stop();

    private async Task AttemptAsync(IActorRef self)
    {
        if (await job.AttemptAsync().ConfigureAwait(false) is { } fault)
        {
            self.Tell(new Failed(fault), ActorRefs.NoSender);
        }
    }

    private sealed record Failed(Exception Fault)
        : IDeadLetterSuppression, INoSerializationVerificationNeeded;
}
