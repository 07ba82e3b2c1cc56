import{e as o,f as r}from"./chunk-LI54XMJB.js";import"./chunk-RKY23ASI.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
