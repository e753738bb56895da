using Gossip.Actors;

namespace Gossip.NodeSimulation.Requests;

/// <summary>Answers as slowly, and with the error, that the step of a request names.</summary>
internal sealed class PlannedResponder(
    RequestsFeature feature, Instance instance, ResponderResource resource)
    : IGossipResponder<string, string>
{
    public const string FailureText = "The responder fails on purpose.";

    public async Task<string> RespondAsync(
        Message<string> request, CancellationToken cancellationToken)
    {
        var sent = feature.Requests.Single(sent => sent.Text == request.Value);
        instance.Note($"starts {sent}");
        feature.Checks.CheckStart(sent, instance);
        feature.Checks.CheckResource(sent, instance, resource);
        sent.Responder = instance;
        await Task.Delay(sent.HandlingTime, instance.Process.Clock, cancellationToken);
        feature.Checks.CheckFinish(sent, instance);
        feature.Checks.CheckResource(sent, instance, resource);
        return sent.PlannedResult switch
        {
            SentRequest.Replied => sent.Reply,
            GossipErrorCodes.ResponderFailed => throw new InvalidOperationException(FailureText),
            var code => throw new ResponderException(code, sent.Reply),
        };
    }
}
