using Gossip.Actors;

namespace ContainerService;

/// <summary>Publishes one receipt for each message, even if it is handled again.</summary>
internal sealed class Receiver(IGossipPublisher publisher) : IMessageHandler<string>
{
    public Task HandleAsync(Message<string> message, CancellationToken cancellationToken)
    {
        var receipt = new Receipt(message.Value.Split(' ')[0]);
        var options = new PublishOptions { MessageId = message.IdempotencyKey };
        return publisher.PublishAsync("receipts", receipt, options, cancellationToken);
    }
}

internal sealed record Receipt(string Message);
