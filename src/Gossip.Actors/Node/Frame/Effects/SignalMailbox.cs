using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace Gossip.Actors.Node.Frame.Effects;

/// <summary>
/// Mailbox type of the actors that run state machines, <c>akka.actor.mailbox.gossip</c>. See
/// <see cref="SignalQueue"/>.
/// </summary>
internal sealed class SignalMailbox(Settings settings, Config config)
    : MailboxType(settings, config)
{
    /// <summary>Path of its settings in the configuration.</summary>
    public const string Path = "akka.actor.mailbox.gossip";

    private readonly int _signalsMax = config.GetInt("signals-max");

    public override IMessageQueue Create(IActorRef owner, ActorSystem system) =>
        new SignalQueue(_signalsMax, system.EventStream);
}
