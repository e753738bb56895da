using Akka.Actor;
using Akka.Event;

namespace Gossip.Actors.PublishSubscribe;

/// <summary>
/// Publishes a message without a reply. If that fails, the mediator logs an error and sends this
/// request to the dead letters.
/// </summary>
/// <param name="Topic">Name of the topic.</param>
/// <param name="Message">A string, bytes, or an object of a registered type.</param>
public record Publish(string Topic, object Message)
    : IWrappedMessage, INoSerializationVerificationNeeded;

/// <summary>
/// Publishes a message. The mediator replies with a <see cref="PublishReceipt"/> when the message
/// is on this node's disk, or with a <see cref="Status.Failure"/>.
/// </summary>
/// <inheritdoc cref="Publish"/>
public sealed record PublishWithAck(string Topic, object Message) : Publish(Topic, Message);

/// <summary>
/// Subscribes an actor to the messages that this node receives from now on, until the actor stops.
/// The mediator replies with a <see cref="SubscribeAck"/> or a <see cref="Status.Failure"/>.
/// A message that is unreadable, or whose type is not registered here, is skipped with a warning.
/// </summary>
/// <param name="Topic">Name of the topic.</param>
/// <param name="Ref">The actor that is sent the value of each message.</param>
public sealed record Subscribe(string Topic, IActorRef Ref) : INoSerializationVerificationNeeded;

/// <summary>Confirms that the actor is sent the messages that arrive from now on.</summary>
public sealed record SubscribeAck(Subscribe Subscribe)
    : IDeadLetterSuppression, INoSerializationVerificationNeeded;

/// <summary>Ends a subscription. The reply is an <see cref="UnsubscribeAck"/>.</summary>
public sealed record Unsubscribe(string Topic, IActorRef Ref) : INoSerializationVerificationNeeded;

/// <summary>Confirms that the actor is sent no further messages of the topic.</summary>
public sealed record UnsubscribeAck(Unsubscribe Unsubscribe)
    : IDeadLetterSuppression, INoSerializationVerificationNeeded;
