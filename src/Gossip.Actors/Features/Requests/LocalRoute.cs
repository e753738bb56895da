namespace Gossip.Actors.Features.Requests;

/// <summary>Connects the caller and the responders of one node.</summary>
internal sealed class LocalRoute(Did self, IDirectRecipient recipient) : IDirectRoute
{
    public Did Node => self;

    public bool IsConnected => true;

    public void Send(Payload message) =>
        recipient.Receive(message with { Data = message.Data.ToArray() }, this);
}
