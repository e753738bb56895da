using Gossip.Actors;

namespace Gossip.NodeSimulation.Requests;

/// <summary>Answers as slowly, and with the error, that the step of a request names.</summary>
internal sealed class PlannedResponder(
    RequestsFeature feature, Instance instance, ResponderResource resource)
    : IGossipResponder<string, string>
{
    public const string FailureText = "The responder fails on purpose.";

    private int _running;

    public async Task<string> RespondAsync(
        Message<string> request, CancellationToken cancellationToken)
    {
        var sent = feature.Requests.Single(sent => sent.Text == request.Value);
        instance.Note($"starts {sent}");
        feature.Checks.CheckStart(sent, instance);
        feature.Checks.CheckResource(sent, instance, resource);
        feature.Checks.CheckContent(sent, instance, request);
        sent.Responder = instance;
        if (++_running > feature.Concurrency)
        {
            feature.Fail("too-many-at-once", $"{instance} runs {_running} requests.");
        }

        try
        {
            await Task.Delay(sent.HandlingTime, instance.Process.Clock, cancellationToken);
        }
        catch (OperationCanceledException)
        {
            feature.Checks.CheckCancellation(sent, instance);
            throw;
        }
        finally
        {
            _running--;
        }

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
