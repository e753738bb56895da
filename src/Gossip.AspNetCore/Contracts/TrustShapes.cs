using System.Text.Json.Serialization;

namespace Gossip.AspNetCore.Contracts;

/// <summary>Latest attestation of one identity by another; a weight of 0 withdraws it.</summary>
internal sealed record EdgeShape(
    string From, string To, double Weight, string Note, long Time, string Entry);

/// <summary>A path of two attestations, and the product of their weights.</summary>
internal sealed record TrustPathShape(EdgeShape First, EdgeShape Second, double Product);

/// <summary>
/// Trust in a subject from a viewpoint. Class is isolated, known, partner or federated;
/// intermediaries counts all paths, paths are at most a thousand of them.
/// </summary>
internal sealed record TrustShape(
    string Viewpoint, string Subject, double Score, string Class,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] EdgeShape? Direct,
    int Intermediaries, TrustPathShape[] Paths, string Arithmetic);

/// <summary>Identities trusted from a viewpoint, highest score first; total counts all.</summary>
internal sealed record TrustedShape(string Viewpoint, int Total, TrustShape[] Subjects);

/// <summary>Request to attest a subject.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record AttestShape(string? Subject, double? Weight, string? Note);
