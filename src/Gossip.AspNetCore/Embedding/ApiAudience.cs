namespace Gossip.AspNetCore.Embedding;

/// <summary>Whom the API inside an application answers.</summary>
internal enum ApiAudience
{
    /// <summary>Nobody, because the endpoint's policy admits every user who is signed in.</summary>
    Nobody,

    /// <summary>The node's own user and root, in direct requests on loopback.</summary>
    OwnUser,

    /// <summary>Whoever the endpoint's policy admits.</summary>
    Authorized,
}
