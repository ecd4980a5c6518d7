package samsa.upstream;

import java.io.IOException;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.*;
import org.apache.kafka.server.authorizer.*;

/** Stands in for a node's authorizer, through which tests change and list ACLs. */
record Acls(Node node) implements Hooks.StandIn {
  @Override
  public Object handle(String method, Object[] args) throws IOException {
    if (method.equals("acls")) return list((AclBindingFilter) args[0]);
    if (!method.matches("(create|delete)Acls"))
      throw new Hooks.NotApplicable("broker internals: authorizer." + method);
    var results = new ArrayList<>();
    for (Object item : (List<?>) args[1])
      results.add(
          CompletableFuture.completedFuture(
              item instanceof AclBinding acl ? create(acl) : delete((AclBindingFilter) item)));
    return results;
  }

  private List<AclBinding> list(AclBindingFilter filter) throws IOException {
    DescribeAclsResponseData response =
        node.anyBroker().send(new DescribeAclsRequest.Builder(filter).build((short) 3).data(), 3);
    return DescribeAclsResponse.aclBindings(response.resources());
  }

  private AclCreateResult create(AclBinding acl) throws IOException {
    var request =
        new CreateAclsRequestData().setCreations(List.of(CreateAclsRequest.aclCreation(acl)));
    CreateAclsResponseData response = node.anyBroker().send(request, 3);
    return new AclCreateResult(Errors.forCode(response.results().get(0).errorCode()).exception());
  }

  private AclDeleteResult delete(AclBindingFilter filter) throws IOException {
    var request =
        new DeleteAclsRequestData().setFilters(List.of(DeleteAclsRequest.deleteAclsFilter(filter)));
    var result = node.anyBroker().<DeleteAclsResponseData>send(request, 3).filterResults().get(0);
    if (result.errorCode() != 0)
      return new AclDeleteResult(Errors.forCode(result.errorCode()).exception());
    return new AclDeleteResult(
        result.matchingAcls().stream()
            .map(DeleteAclsResponse::aclBinding)
            .map(AclDeleteResult.AclBindingDeleteResult::new)
            .toList());
  }
}
