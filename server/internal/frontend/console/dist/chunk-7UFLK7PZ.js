import{e as o,f as r}from"./chunk-JVWZ6E4Y.js";import"./chunk-6UP2F7DU.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
