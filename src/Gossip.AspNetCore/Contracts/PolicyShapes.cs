using System.Text.Json.Serialization;

namespace Gossip.AspNetCore.Contracts;

/// <summary>
/// A topic's policy as this node holds it. Kind is private or trust-gated; scope is global, region
/// or cluster; problem says why no identity has any right yet, or why this node lost its own.
/// </summary>
internal sealed record PolicyShape(
    string Topic, string Ref, string? Owner, string? Kind, double MinTrust, double KeepSeconds,
    long KeepBytes, string? Scope, bool MayWrite, bool MayGovern, string? Problem,
    MemberShape[] Members);

internal sealed record MemberShape(
    string Did, string Right, long EntriesMax, string Address, bool Unconfirmed = false);

/// <summary>Request to create a topic that this node owns, or to change its terms.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record CreateShape(
    string? Label, string? Kind, double? MinTrust, double? KeepSeconds, long? KeepBytes,
    string? Scope);

/// <summary>A created topic. Invited identities need its ref, unchanged, to join it.</summary>
internal sealed record CreatedShape(string Topic, string Ref);

[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record InviteShape(
    string? Did, bool? Writes, long? EntriesMax, string? Address, bool? Checkpoints);

[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record AppointShape(string? Did, string? Role);

[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record RevokeShape(string? Did);
